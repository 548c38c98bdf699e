/**
 * Finds the containers that Docker still runs on the networks of an app that has moved in from it. Root's
 * `app up --from-docker` lists those networks in a file, so no other app reaches Docker's containers.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { SECOND } from '#core/time/time.ts';
import { CONTAINER_DATA, type DockerNeighbour } from './containers.ts';

const FOLDER = join(CONTAINER_DATA, '.docker-networks');
const SOCKET = '/run/docker.sock';
/** Exists while the daemon runs. A request to the socket would start it. */
const PID_FILE = '/run/docker.pid';
const RESPONSE_MS_MAX = 3 * SECOND;

export const dockerEndpoints = z.object({
  Networks: z
    .record(z.string(), z.object({ IPAddress: z.string(), Aliases: z.array(z.string()).nullish() }))
    .nullable(),
});
const listed = z.object({
  Id: z.string(),
  Labels: z.record(z.string(), z.string()).nullable(),
  NetworkSettings: dockerEndpoints,
});
const inspected = z.object({ Name: z.string(), NetworkSettings: dockerEndpoints });

export function allowDockerNetworks(service: string, networks: readonly string[]): void {
  if (networks.length === 0) return rmSync(join(FOLDER, service), { force: true });
  mkdirSync(FOLDER, { recursive: true, mode: 0o700 });
  writeFileSync(join(FOLDER, service), networks.join('\n'), { flush: true });
}

async function ask(path: string): Promise<unknown> {
  const request = get({ socketPath: SOCKET, path, signal: AbortSignal.timeout(RESPONSE_MS_MAX) });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return json(response);
}

export class DockerNeighbours {
  /** Each container's names and aliases, by its ID. Docker's list lacks them. */
  #details = new Map<string, z.infer<typeof inspected>>();
  /** The last result for each service. It stands in while the daemon does not respond, since containers outlive that. */
  readonly #known = new Map<string, readonly DockerNeighbour[]>();

  async of(service: string): Promise<readonly DockerNeighbour[]> {
    const path = join(FOLDER, service);
    if (!existsSync(path)) return [];
    // Without the daemon, the names stay, and lead nowhere.
    const last = this.#known.get(service) ?? [];
    if (!existsSync(PID_FILE)) return last.map((each) => ({ ...each, address: undefined }));
    const found = await this.#on(readFileSync(path, 'utf8').split('\n')).catch(() => last);
    this.#known.set(service, found);
    return found;
  }

  /** Stopped containers count too, so that their names resolve while they move in. */
  async #on(networks: readonly string[]): Promise<readonly DockerNeighbour[]> {
    const all = listed.array().parse(await ask('/containers/json?all=true'));
    this.#details = new Map([...this.#details].filter(([id]) => all.some(({ Id }) => Id === id)));
    const found: DockerNeighbour[] = [];
    for (const { Id, Labels, NetworkSettings } of all.toSorted((a, b) => a.Id.localeCompare(b.Id))) {
      const joined = Object.entries(NetworkSettings.Networks ?? {}).filter(([name]) => networks.includes(name));
      if (joined.length === 0 || Labels?.['com.docker.compose.oneoff'] === 'True') continue;
      const details = this.#details.get(Id) ?? inspected.parse(await ask(`/containers/${Id}/json`));
      this.#details.set(Id, details);
      const name = details.Name.slice(1);
      found.push({
        project: Labels?.['com.docker.compose.project'] ?? '',
        container: Labels?.['com.docker.compose.service'] ?? name,
        names: [name, ...joined.flatMap(([network]) => details.NetworkSettings.Networks?.[network]?.Aliases ?? [])],
        networks: joined.map(([network]) => network),
        address: joined[0]?.[1].IPAddress || undefined,
      });
    }
    return found;
  }
}
