/**
 * The machines on which the README's path is tried. Each differs in one respect from `root`, or from `docker-group` if
 * it has an engine.
 */
import type { AccountKind } from './account.testkit.ts';
import type { ENGINES } from './engines.testkit.ts';

export interface Row {
  readonly account: AccountKind;
  /** A version of conda-forge's package. By default, the Node that runs the test. */
  readonly node?: string;
  /** A package that is installed globally, and the command with which it adds a development dependency. */
  readonly installer?: readonly [name: string, add: string];
  readonly isFromGit?: boolean;
  readonly engine?: keyof typeof ENGINES;
  readonly isMac?: boolean;
  /** Programs without which the row cannot run. */
  readonly needs?: readonly string[];
}

const root = { account: { isRoot: true } } as const;
const user = { account: { hasNoNamespaces: true } } as const;
const docker = { account: { hasNoNamespaces: true, isInDockerGroup: true }, engine: 'local' } as const;

export const ROWS: Readonly<Record<string, Row>> = {
  root,
  sudo: { account: { hasSudo: true } },
  'docker-group': docker,
  'node-26': { ...root, node: '26' },
  // Its Node is copied into hearsay's image.
  conda: { ...docker, node: '26' },
  'npm-10': { ...root, installer: ['npm@10', 'npm install --save-dev'] },
  'npm-12': { ...root, node: '26', installer: ['npm@12', 'npm install --save-dev'] },
  'npm-12-git': {
    ...root,
    node: '26',
    installer: ['npm@12', 'npm install --save-dev --allow-git=root'],
    isFromGit: true,
  },
  pnpm: { ...root, installer: ['pnpm@12', 'pnpm add --save-dev'] },
  'yarn-1': { ...root, installer: ['yarn@1', 'yarn add --dev'] },
  'yarn-4': { ...root, installer: ['@yarnpkg/cli-dist@4', 'yarn add --dev'] },
  tcp: { ...user, engine: 'desktop' },
  rootless: { ...user, engine: 'rootless', needs: ['rootlesskit', 'slirp4netns', 'newuidmap'] },
  podman: { ...user, engine: 'podman', needs: ['podman', 'slirp4netns', 'newuidmap'] },
  macos: { ...user, engine: 'desktop', isMac: true },
};
