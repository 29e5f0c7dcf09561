/*
 * Preloaded into User-mode Linux on CPUs with AMX. Version 6.1 restores a guest's registers from a buffer that ends
 * before the AMX tiles, and the host refuses a short buffer with EFAULT. Guests use no tiles, so zeros complete it.
 */
#include <elf.h>
#include <linux/ptrace.h>
#include <string.h>
#include <sys/uio.h>
#include <dlfcn.h>

static long (*next)(int, int, void *, void *);

__attribute__((constructor)) static void find_next(void) { next = dlsym(RTLD_NEXT, "ptrace"); }

long ptrace(int request, int pid, void *address, void *data) {
  /* The host reads only as much as its CPU has. */
  static char state[1 << 16];
  struct iovec *given = data, padded = {state, sizeof state};
  if (request == PTRACE_SETREGSET && (long)address == NT_X86_XSTATE && given->iov_len < sizeof state) {
    memcpy(state, given->iov_base, given->iov_len);
    data = &padded;
  }
  return next(request, pid, address, data);
}
