/**
 * Reaches an engine through the `ssh` program, as the docker CLI does (`cli/connhelper`), so that the user's aliases,
 * keys and known hosts apply.
 */

import { spawn } from 'node:child_process';
import { Agent } from 'node:http';
import { Duplex } from 'node:stream';
import { environmentFor } from '../../../../util/environment.ts';
import { singleQuote } from '../../../../util/shell-quote.ts';

function argumentsOf({ username, port, hostname, pathname }: URL): string[] {
  return [
    ...(username === '' ? [] : ['-l', decodeURIComponent(username)]),
    ...(port === '' ? [] : ['-p', port]),
    // Each request has its own connection, so a prompt would come hundreds of times.
    '-o',
    'BatchMode=yes',
    '-o',
    'ConnectTimeout=30',
    '-T',
    '--',
    hostname.replace(/^\[|\]$/g, ''),
    'docker',
    ...(pathname.length > 1 ? [singleQuote(`--host=unix://${decodeURIComponent(pathname)}`)] : []),
    'system',
    'dial-stdio',
  ];
}

export function connectOverSsh(url: URL, env: NodeJS.ProcessEnv): Duplex {
  // In its own process group, it outlives a Ctrl-C until hearsay has cleaned up.
  const ssh = spawn('ssh', argumentsOf(url), { detached: true, ...environmentFor('command', {}, env) });
  const socket = new Duplex({
    read: () => void ssh.stdout.resume(),
    write: (chunk, _, done) => void ssh.stdin.write(chunk, () => done()),
    final: (done) => void ssh.stdin.end(() => done()),
    destroy(error, done) {
      ssh.kill();
      done(error);
    },
  });
  let [stderr, hasResponded] = ['', false];
  ssh.stderr.on('data', (chunk) => (stderr += chunk));
  ssh.stdout.on('data', (chunk) => {
    hasResponded = true;
    if (!socket.push(chunk)) ssh.stdout.pause();
  });
  ssh.stdout.on('end', () => hasResponded && socket.push(null));
  // Its exit says why a write failed.
  ssh.stdin.on('error', () => undefined);
  ssh.on('error', (error) => socket.destroy(error));
  ssh.on('close', (code) => {
    if (!hasResponded) socket.destroy(new Error(stderr.trim().split('\n').at(-1) || `ssh exited with ${code}`));
  });
  return socket;
}

export const httpAgentOverSsh = (url: URL, environment: NodeJS.ProcessEnv): Agent =>
  Object.assign(new Agent(), { createConnection: () => connectOverSsh(url, environment) });
