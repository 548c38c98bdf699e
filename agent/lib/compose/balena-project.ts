/**
 * The defaults that balena implies and Compose does not. They apply only to a project with a Dockerfile template, which
 * Docker cannot build.
 */
import { resolve } from 'node:path/posix';
import { child, derived, entriesOf, type Field, mapEntries, textOf, withDefaults, withEntries } from './field.ts';
import type { Host } from './sources.ts';

/** The Compose file that is assumed for a balena project that has none. */
export const SINGLE_CONTAINER = `services:
  main:
    build: .
    privileged: true
    network_mode: host
    volumes: ['resin-data:/data']
volumes:
  resin-data:
`;

/**
 * Whether the service is built from a Dockerfile template. Reading the template puts it into the app's source, so that
 * the agent reaches the same result.
 */
function hasTemplate(host: Host, service: Field): boolean {
  const context = textOf(child(service, 'build', 'context'));
  if (!context.startsWith('/') || child(service, 'image') !== undefined) return false;
  const file = resolve(context, textOf(child(service, 'build', 'dockerfile')));
  return host.kindOf(file) === 'missing' && host.read(`${file}.template`).kind === 'text';
}

function asGlobal(service: Field): Field {
  const deploy = child(service, 'deploy') ?? derived(service, {});
  return withEntries(service, [['deploy', withDefaults(deploy, { mode: 'global' })]]);
}

export function withBalenaDefaults(host: Host, model: Field): Field {
  const services = child(model, 'services');
  const all = entriesOf(services).map(([, service]) => service);
  if (services === undefined || !all.some((service) => hasTemplate(host, service))) return model;
  const placements = [child(model, 'x-robonet'), ...all.map((service) => child(service, 'deploy'))];
  const isReplicated = placements.some(
    (each) => child(each, 'replicas') !== undefined || child(each, 'mode')?.value === 'replicated',
  );
  const completed = mapEntries(services, (service) =>
    withDefaults(isReplicated ? service : asGlobal(service), { restart: 'always' }),
  );
  return withEntries(model, [['services', completed]]);
}
