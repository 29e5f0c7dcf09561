/** The settings that a build's container may have (Docker Engine API, ContainerCreate). Any other is refused. */
import { allowOnly, namesIn, refuse } from '../refusal.ts';

/** Client libraries add the last three to the body, where the engine ignores them. */
const CONFIG_FIELDS = namesIn(`Hostname Domainname User AttachStdin AttachStdout AttachStderr ExposedPorts Tty OpenStdin
  StdinOnce Env Cmd Healthcheck ArgsEscaped Image Volumes WorkingDir Entrypoint NetworkDisabled MacAddress OnBuild Labels
  StopSignal StopTimeout Shell HostConfig NetworkingConfig name platform authConfig`);

const RESOURCES = `Cpu[a-zA-Z]+ CPU[a-zA-Z]+ NanoCpus Memory[a-zA-Z]* KernelMemory(TCP)? Blkio[a-zA-Z]+ OomKillDisable OomScoreAdj
  PidsLimit Ulimits ShmSize StorageOpt`;
const HARMLESS = `AutoRemove RestartPolicy Init ConsoleSize ContainerIDFile Dns DnsOptions DnsSearch GroupAdd CapDrop
  ReadonlyRootfs Tmpfs Sysctls PublishAllPorts Isolation Umask`;
/** Each of these has a rule, here or in containers.ts. */
const CHECKED = `Binds Mounts VolumesFrom NetworkMode Links PortBindings ExtraHosts PidMode IpcMode UTSMode UsernsMode
  CgroupnsMode CapAdd SecurityOpt LogConfig Runtime VolumeDriver`;
const HOST_FIELDS = namesIn(`${RESOURCES} ${HARMLESS} ${CHECKED}`);

/** Docker's defaults, and those that act only on the container's own processes and network. */
const CAPABILITIES = namesIn(`AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP
  SETGID SETPCAP SETUID SYS_CHROOT IPC_LOCK NET_ADMIN SYS_NICE SYS_PTRACE SYS_RESOURCE`);
const SECURITY_OPTIONS = /^(no-new-privileges|seccomp[=:]|label[=:]disable$)/;

const VALUES = {
  PidMode: /^(|private|container:.*)$/,
  IpcMode: /^(|none|private|shareable|container:.*)$/,
  UTSMode: /^(|private)$/,
  UsernsMode: /^$/,
  CgroupnsMode: /^(|private)$/,
  Runtime: /^(|runc|crun)$/,
  VolumeDriver: /^(|local)$/,
};

export interface HostSettings extends Partial<Record<keyof typeof VALUES, string>> {
  readonly CapAdd?: readonly string[] | null;
  readonly SecurityOpt?: readonly string[] | null;
  readonly ExtraHosts?: readonly string[] | null | undefined;
  readonly LogConfig?: { readonly Type?: string } | null | undefined;
}

/** Throws a RefusalError. */
export function checkSettings(config: object, host: HostSettings): void {
  const describe = (field: string): string =>
    field === 'Privileged' ? 'a privileged container' : `a container with ${field}`;
  allowOnly(config, CONFIG_FIELDS, describe);
  allowOnly(host, HOST_FIELDS, describe);
  for (const [field, allowed] of Object.entries(VALUES)) {
    const value = host[field as keyof typeof VALUES] ?? '';
    if (!allowed.test(value)) refuse(describe(`${field} ${value}`));
  }
  for (const name of host.CapAdd ?? [])
    if (!CAPABILITIES.test(name.toUpperCase().replace(/^CAP_/, ''))) refuse(`the capability ${name}`);
  for (const option of host.SecurityOpt ?? [])
    if (!SECURITY_OPTIONS.test(option)) refuse(`the security option ${option}`);
}
