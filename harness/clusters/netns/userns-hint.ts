/** Finds which sysctl blocks unprivileged user namespaces, and says how to change it. */
import { readText } from '../../host/process-stat.ts';

/** On Ubuntu, AppArmor allows user namespaces only to programs with a profile like this. */
const PROFILE = 'abi <abi/4.0>,\\nprofile hearsay /usr/bin/unshare flags=(unconfined) { userns, }\\n';
const PROFILE_FILE = '/etc/apparmor.d/hearsay';

interface UsernsRestriction {
  readonly setting: string;
  /** The value at which the setting blocks user namespaces. */
  readonly blockingValue: string;
  /** How to lift the restriction, safest option first. */
  readonly hint: string;
}

const RESTRICTIONS: readonly UsernsRestriction[] = [
  {
    setting: 'kernel/apparmor_restrict_unprivileged_userns',
    blockingValue: '1',
    hint:
      `for unshare alone: printf '${PROFILE}' | sudo tee ${PROFILE_FILE} && sudo apparmor_parser -r ${PROFILE_FILE}; ` +
      'for every program, which is less safe: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0',
  },
  {
    setting: 'kernel/unprivileged_userns_clone',
    blockingValue: '0',
    hint: 'sudo sysctl kernel.unprivileged_userns_clone=1',
  },
  { setting: 'user/max_user_namespaces', blockingValue: '0', hint: 'sudo sysctl user.max_user_namespaces=10000' },
];

/**
 * Returns a hint on how to enable namespaces. `read` returns a sysctl's value, or undefined if this kernel lacks it.
 */
export function namespacesHint(read: (setting: string) => string | undefined = readSetting): string {
  const blocking = RESTRICTIONS.filter(({ setting, blockingValue }) => read(setting) === blockingValue);
  const hints = blocking.map(({ hint }) => hint);
  // Inside a container, no sysctl reveals the cause.
  const how = hints.length === 0 ? 'in a container: start it with --privileged' : hints.join('; and ');
  return `use --cluster docker, run as root, or allow user namespaces; ${how}`;
}

function readSetting(setting: string): string | undefined {
  return readText(`/proc/sys/${setting}`)?.trim();
}
