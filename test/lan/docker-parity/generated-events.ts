/** A seeded Compose project whose containers count their starts, and a seeded sequence of events for it. */
import * as fc from 'fast-check';
import { stringify } from 'yaml';
import { PLAIN_IMAGE, SERVICES } from './generated-project.ts';

/** The container that does its work and exits with 0. The others are servers. */
export const JOB = 'job';
export const CONTAINERS = [...SERVICES, JOB];
export const EVENT_KINDS = ['edit', 'broken edit', 'failing check', 'exit'] as const;

/**
 * A container adds a line to `/state/starts` at each start. A server exits with the code in `/state/exit` once that
 * file exists, and fails its check while `/state/unhealthy` does.
 */
const COUNT_START = 'echo >>/state/starts';
const SERVE = `${COUNT_START}
[ "$$VERSION" != broken ] || exit 1
trap 'exit 0' TERM
httpd -p 8080 -h /www
until [ -e /state/exit ]; do sleep 1; done
read code </state/exit; rm /state/exit; exit $$code`;
const CHECK = { test: ['CMD', 'test', '!', '-e', '/state/unhealthy'], interval: '4s', retries: 2 };

export interface AppEvent {
  readonly kind: (typeof EVENT_KINDS)[number];
  readonly container: string;
  /** The exit code, for an exit. */
  readonly code: number;
}

export interface EventScenario {
  readonly seed: number;
  readonly project: string;
  /** The port of the node that each server publishes. */
  readonly ports: ReadonlyMap<string, number>;
  /** One event of each kind. */
  readonly events: readonly AppEvent[];
  /** Returns the other containers that the file ties to this one, also through a third. */
  readonly tiedTo: (container: string) => readonly string[];
  /** Returns the Compose file, with these containers at other versions than the first. */
  readonly fileWith: (versions: Readonly<Record<string, string>>) => string;
}

const server = fc.record({
  restart: fc.constantFrom('always', 'unless-stopped', 'on-failure', 'no'),
  hasCheck: fc.boolean(),
  hasVolume: fc.boolean(),
});
const target = fc.record({ container: fc.constantFrom(...SERVICES), code: fc.constantFrom(0, 1) });
const drawing = fc.record({
  servers: fc.tuple(server, server, server),
  /** What ties `two` to `one`. Nothing ties `three` to another container. */
  tie: fc.constantFrom('nothing', 'nothing', 'depends_on', 'volume'),
  /** True if `one` waits for the job. */
  awaitsJob: fc.boolean(),
  kinds: fc.shuffledSubarray([...EVENT_KINDS], { minLength: EVENT_KINDS.length }),
  targets: fc.tuple(target, target, target, target),
});

export const stateFolderOf = (project: string, container: string): string => `/srv/state/${project}/${container}`;

/** Projects that run at the same time need different `slot` numbers, which choose their ports. */
export async function eventScenarioOf(seed: number, slot: number): Promise<EventScenario> {
  // The first values of neighbouring seeds resemble each other.
  const { servers, tie, awaitsJob, kinds, targets } = (await fc.sample(fc.noBias(drawing), { seed, numRuns: 3 }))[2]!;
  const project = `seed${seed}`;
  const ports = new Map(SERVICES.map((name, index) => [name, 9000 + slot * SERVICES.length + index]));
  const events = kinds.map((kind, index) => ({ kind, ...targets[index]! }));
  const group = ['one', ...(tie === 'nothing' ? [] : ['two']), ...(awaitsJob ? [JOB] : [])];
  const serverOf = (name: string, index: number, version: string): unknown => {
    const { restart, hasCheck, hasVolume } = servers[index]!;
    const isChecked = hasCheck || events.some(({ kind, container }) => kind === 'failing check' && container === name);
    return {
      image: PLAIN_IMAGE,
      command: ['sh', '-c', SERVE],
      restart,
      environment: { VERSION: version },
      ports: [`${ports.get(name)}:8080`],
      volumes: [
        `${stateFolderOf(project, name)}:/state`,
        ...(hasVolume ? [`${name}:/own`] : []),
        ...(tie === 'volume' && name !== 'three' ? ['shared:/shared'] : []),
      ],
      ...(isChecked && { healthcheck: CHECK }),
      ...(name === 'one' && awaitsJob && { depends_on: { [JOB]: { condition: 'service_completed_successfully' } } }),
      ...(name === 'two' && tie === 'depends_on' && { depends_on: ['one'] }),
    };
  };
  const job = {
    image: PLAIN_IMAGE,
    command: ['sh', '-c', COUNT_START],
    volumes: [`${stateFolderOf(project, JOB)}:/state`],
  };
  const volumes = [
    ...SERVICES.filter((_name, index) => servers[index]!.hasVolume),
    ...(tie === 'volume' ? ['shared'] : []),
  ];
  return {
    seed,
    project,
    ports,
    events,
    tiedTo: (container) => (group.includes(container) ? group.filter((other) => other !== container) : []),
    fileWith: (versions) =>
      stringify(
        {
          services: {
            ...Object.fromEntries(
              SERVICES.map((name, index) => [name, serverOf(name, index, versions[name] ?? 'first')]),
            ),
            [JOB]: job,
          },
          volumes: Object.fromEntries(volumes.map((name) => [name, {}])),
        },
        { aliasDuplicateObjects: false, version: '1.1' },
      ),
  };
}
