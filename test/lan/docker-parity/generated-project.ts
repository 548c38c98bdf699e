/** A seeded Compose project, and a seeded sequence of commands for it. */
import * as fc from 'fast-check';
import { stringify } from 'yaml';

export const SERVICES = ['one', 'two', 'three'];
export const PLAIN_IMAGE = 'localhost/tiny:1';
/** It declares /declared with `VOLUME`. */
export const VOLUME_IMAGE = 'localhost/declaring:1';

/** The files to which each container appends, if it can. */
export const DATA_FILES = [
  '/own',
  '/declared/file',
  '/named/file',
  '/anonymous/file',
  '/folder/file',
  '/inner/file',
  '/single',
  '/memory/file',
];
export const SET_UP = `mkdir -p shared/inner; echo first >shared/file; echo first >shared/inner/file
for service in ${SERVICES.join(' ')}; do echo first >$service.db; done`;

const COMMANDS = ['up', 'change', 'restart', 'stop and start', 'down and up'] as const;
export type Command = (typeof COMMANDS)[number] | 'move';

const service = fc.record({
  image: fc.constantFrom(PLAIN_IMAGE, VOLUME_IMAGE),
  networks: fc.subarray(['default', 'front', 'sealed'], { minLength: 1, maxLength: 2 }),
  address: fc.constantFrom(undefined, '', '127.0.0.1:'),
  mounts: fc.subarray(
    ['named:/named', '/anonymous', './shared:/folder', './shared/inner:/inner', './NAME.db:/single'],
    { minLength: 2 },
  ),
  hasTmpfs: fc.boolean(),
  /** The keys that the override file has, instead of the main one. */
  overridden: fc.subarray(['networks', 'ports', 'volumes']),
});

export interface Scenario {
  /** The port of the node that each service publishes, if it publishes one. */
  readonly ports: readonly number[];
  /** Returns the project's Compose files after a number of changes, by name. Each change replaces one container. */
  readonly filesAfter: (changes: number) => Readonly<Record<string, string>>;
  readonly commands: readonly Command[];
}

export async function scenarioOf(seed: number, commandCount: number): Promise<Scenario> {
  const options = { seed, numRuns: SERVICES.length };
  const services = await fc.sample(fc.noBias(service), options);
  const drawn = await fc.sample(fc.noBias(fc.constantFrom(...COMMANDS)), { ...options, numRuns: commandCount });
  const ports = SERVICES.map((_name, index) => 8081 + index);
  const filesAfter = (changes: number): Readonly<Record<string, string>> => {
    const parts = services.map(({ image, networks, address, mounts, hasTmpfs, overridden }, index) => {
      const keys = Object.entries({
        image,
        restart: 'always',
        environment: { CHANGES: Math.ceil((changes - index) / SERVICES.length) + 1 },
        networks,
        ports: address === undefined ? [] : [`${address}${String(ports[index])}:8080`],
        volumes: mounts.map((mount) => mount.replace('NAME', SERVICES[index] ?? '')),
        tmpfs: hasTmpfs ? ['/memory'] : [],
      });
      return Object.groupBy(keys, ([key]) => (overridden.includes(key) ? 'override' : 'main'));
    });
    const servicesIn = (file: 'main' | 'override'): unknown =>
      Object.fromEntries(SERVICES.map((name, index) => [name, Object.fromEntries(parts[index]?.[file] ?? [])]));
    const networks = { front: {}, sealed: { internal: true } };
    return {
      'compose.yaml': stringify({ services: servicesIn('main'), networks, volumes: { named: {} } }),
      'compose.override.yaml': stringify({ services: servicesIn('override') }),
    };
  };
  return { ports, filesAfter, commands: [...drawn.slice(0, -1), 'move', ...drawn.slice(-1)] };
}
