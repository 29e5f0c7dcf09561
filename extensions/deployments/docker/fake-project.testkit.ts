/** Test support: a fake engine with one running Compose project, whose containers run `node`. */
import {
  type FakeEngine,
  type FakeEngineResponse,
  startFakeEngine,
} from '../../../harness/clusters/docker/fake-engine.testkit.ts';
import { COMPOSE } from './select-containers.ts';

interface FakeContainer {
  readonly service: string;
  readonly number?: number;
  readonly tmpfs?: string;
  readonly graceS?: number;
  /** The path of its Compose file. */
  readonly file?: string;
}

/** A container's name and id are PROJECT-SERVICE-NUMBER. */
export function startFakeProject(
  project: string,
  containers: readonly FakeContainer[],
  responses: Readonly<Record<string, FakeEngineResponse>> = {},
): Promise<FakeEngine> {
  const routes: Record<string, FakeEngineResponse> = {};
  const listed = containers.map(({ service, number = 1, tmpfs, graceS, file }, index) => {
    const Id = `${project}-${service}-${number}`;
    const labels = { project, service, 'container-number': String(number), 'project.config_files': file };
    const Labels = Object.fromEntries(Object.entries(labels).map(([key, value]) => [`${COMPOSE}.${key}`, value]));
    const HostConfig = { NetworkMode: project, Tmpfs: tmpfs && { [tmpfs]: '' } };
    const NetworkSettings = { Networks: { [project]: { IPAddress: `127.0.0.${index + 2}` } } };
    const [State, Config] = [
      { Status: 'running', Running: true },
      { Labels, StopTimeout: graceS },
    ];
    routes[`GET /containers/${Id}/json`] = { body: { Id, Name: `/${Id}`, State, HostConfig, Config, NetworkSettings } };
    routes[`GET /containers/${Id}/top`] = { body: { Processes: [['1', 'node member.mjs']] } };
    for (const action of ['start', 'stop']) routes[`POST /containers/${Id}/${action}`] = { status: 204, body: {} };
    return { Id, Names: [`/${Id}`], Labels, HostConfig };
  });
  return startFakeEngine({ ApiVersion: '1.41' }, { 'GET /containers/json': { body: listed }, ...routes, ...responses });
}
