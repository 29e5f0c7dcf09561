import { expect, it } from 'vitest';
import { CLI_NEMESES } from '../../../nemesis/registry.ts';
import { createProgram } from '../../cli/program.testkit.ts';
import { toRunRequest } from './run-request.ts';

/** Read by the command itself. */
const COMMAND_FLAGS = ['--against', '--max-runs', '--parallel', '--runs', '--plan-only'];

it('puts every flag of nemesis into a part of the request', () => {
  const io = { stdout: process.stdout, stderr: process.stderr, environment: {} };
  const nemesis = createProgram(io, () => undefined).commands.find((command) => command.name() === 'nemesis');
  const excluded = [...COMMAND_FLAGS, ...CLI_NEMESES.map(({ flag }) => flag.split(' ')[0])];
  const names = (nemesis?.options ?? [])
    .filter(({ long }) => !excluded.includes(long))
    .map((option) => option.attributeName());
  const options = Object.fromEntries(names.map((name) => [name, `value of ${name}`]));

  const { subject, planning, backend, output } = toRunRequest(options);

  expect({ ...subject, ...planning, ...backend, ...output }).toEqual({ ...options, avoidsReadBack: true });
});

it('gives a part only its own options', () => {
  const request = toRunRequest({ system: 'redis', members: 3, faults: [], cluster: 'docker', port: 7000, json: true });

  expect(request).toEqual({
    subject: { system: 'redis', cluster: 'docker' },
    planning: { members: 3, faults: [], avoidsReadBack: false },
    backend: { cluster: 'docker', port: 7000 },
    output: { json: true },
  });
});
