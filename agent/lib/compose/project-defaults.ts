/**
 * What Compose fills in once the files of one project are merged. An included project is completed before it joins the
 * including one, so it gets its own folder and its own variables.
 */
import { child, type Field, mapEntries, withDefaults, withEntries } from './field.ts';
import { path, type Scope } from './forms.ts';
import type { Lookup } from './interpolation.ts';

export const DEPENDENCY_DEFAULTS = { condition: 'service_started', required: true } as const;

export function withProjectDefaults(root: Field, scope: Scope, lookup: Lookup): Field {
  const withValue = (resource: Field): Field =>
    changed(resource, 'environment', (variable) => ({ lookup, ...variable }));
  const sections = new Map<string, (entry: Field) => Field>([
    ['services', (service) => completeService(service, scope, lookup)],
    ['volumes', (volume) => withBoundFolder(volume, scope)],
    ['secrets', withValue],
    ['configs', withValue],
  ]);
  return mapEntries(root, (section, key) => {
    const complete = sections.get(key);
    return complete === undefined ? section : mapEntries(section, complete);
  });
}

export function withDependencyDefaults(service: Field): Field {
  return changed(service, 'depends_on', (all) => mapEntries(all, (each) => withDefaults(each, DEPENDENCY_DEFAULTS)));
}

function completeService(service: Field, { directory }: Scope, lookup: Lookup): Field {
  const inherit = (entry: Field): Field => (entry.value === null ? { lookup, ...entry } : entry);
  const withContext = changed(service, 'build', (build) => withDefaults(build, { context: directory }));
  const withVariables = changed(withContext, 'environment', (variables) => mapEntries(variables, inherit));
  return withDependencyDefaults(withVariables);
}

/** Resolves the `device` of a volume that binds a local folder as a path. */
function withBoundFolder(volume: Field, scope: Scope): Field {
  const isBind = child(volume, 'driver')?.value === 'local' && child(volume, 'driver_opts', 'o')?.value === 'bind';
  const resolved = (device: Field): Field => path(device, scope, 'device');
  return isBind ? changed(volume, 'driver_opts', (options) => changed(options, 'device', resolved)) : volume;
}

/** Returns a mapping with one entry changed, if it has that entry. */
function changed(parent: Field, key: string, change: (entry: Field) => Field): Field {
  const entry = child(parent, key);
  return entry === undefined ? parent : withEntries(parent, [[key, change(entry)]]);
}
