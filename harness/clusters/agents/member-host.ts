/**
 * Agent that runs members of built-in and custom protocols as processes in its pod. Entry point of
 * dist/member-host.cjs.
 */
import { writeFileSync } from 'node:fs';
import { usageMethods } from '../usage/agent-usage.ts';
import { ChildPrograms } from './child-programs.ts';
import { serve } from './rpc.ts';

interface StartMemberParams {
  readonly program: number;
  /** Arguments for `node`. */
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

const members = new ChildPrograms();

const methods = {
  ...members.methods,
  ...usageMethods(),
  writeFile: ({ path, text }: { readonly path: string; readonly text: string }) => writeFileSync(path, text),
  startMember: ({ program, args, environment }: StartMemberParams) =>
    members.start(program, [process.execPath, ...args], environment),
};
export type MemberHostMethods = typeof methods;

serve(methods, { expectsHeartbeat: true, shutDown: () => members.kill().then(() => process.exit(0)) });
