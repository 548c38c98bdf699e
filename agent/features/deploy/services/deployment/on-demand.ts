/** Adds the services of inactive profiles to an app's definition, so that `app run` can start them. */
import { child, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { ContainerValue } from '#agent/platform/workloads/container-spec.ts';
import { readSource } from '../public/compose/read-source.ts';
import type { Target } from '../public/deployment.ts';
import { refused } from '../public/errors.ts';
import type { AppSource } from '../public/source.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { withNeeded, withReplicas } from '../public/stopped-containers.ts';
import { containerFingerprints } from '../replicas/container-changes.ts';
import { presentValues } from './changed-values.ts';
import type { Draft } from './draft.ts';

/**
 * Returns the present definition with the containers of `source.onDemand` and those that they need. `translated` is the
 * definition of the whole source. Throws if that differs in another container, because running a command must not
 * deploy an edit.
 */
export async function withOnDemand(
  draft: Draft,
  present: ServiceSpec,
  translated: ServiceSpec,
  source: AppSource,
  { kind }: Target,
): Promise<ServiceSpec> {
  const { name } = draft;
  const asked = withReplicas(translated, source.onDemand ?? []);
  const isPresent = (container: string): boolean => Object.hasOwn(present.containers ?? {}, container);
  const added = withNeeded(translated, asked).filter((each) => asked.includes(each) || !isPresent(each));
  if (kind === 'edit')
    requireStoredFiles(
      name,
      source,
      added.filter((each) => !isPresent(each)),
    );

  const containers = Object.entries(translated.containers ?? {}).map(([key, each]) => {
    // As under Docker Compose, such a container publishes no ports.
    if (asked.includes(key)) return [key, { ...each, ports: undefined, restart: 'no' }] as const;
    // The app may have been updated to an image that its tag no longer stands for.
    const running = present.containers?.[key];
    return [key, running?.image === each.image ? { ...each, pin: running.pin } : each] as const;
  });
  const needed = asked.flatMap((each) => withNeeded(translated, [each]).filter((other) => other !== each));
  const spec = {
    ...present,
    containers: Object.fromEntries(containers),
    secrets: translated.secrets,
    volumes: translated.volumes,
    // These refer to private values, whose keys the added containers can shift.
    schedules: translated.schedules,
    nodeEnv: translated.nodeEnv,
    onDemand: asked.filter((each) => !needed.includes(each)).toSorted(),
  };
  const values = await presentValues(draft);
  const [before, after] = [partsOf(present, values), partsOf(spec, values && draft.privateValues)];
  const parts = new Set([...before.keys(), ...after.keys()]);
  const edited = [...parts].filter((part) => before.get(part) !== after.get(part) && !added.includes(part));
  if (edited.length > 0)
    throw refused(
      `the Compose file of ${name} also changes ${edited.join(', ')}`,
      'Deploy that with `robonet app up` first.',
    );
  return spec;
}

/** Returns a text for each part of a definition, which changes with that part. Without `values`, private ones are equal. */
function partsOf(spec: ServiceSpec, values: ReadonlyMap<string, string> | undefined): ReadonlyMap<string, string> {
  const resolve = (value: ContainerValue): string =>
    typeof value === 'string' ? value : (values?.get(value.key ?? '') ?? '');
  const schedules = Object.entries(spec.schedules ?? {}).map(
    ([name, each]) => [name, { ...each, command: [each.command].flat().map(resolve) }] as const,
  );
  const variables = Object.entries(spec.nodeEnv ?? {}).flatMap(([node, each]) =>
    Object.entries(each).map(([name, value]) => [`${node} ${name}`, resolve(value)] as const),
  );
  return new Map([
    ...containerFingerprints(spec, resolve),
    ['its scheduled commands', canonicalJson(Object.fromEntries(schedules))],
    ['its variables by node', canonicalJson(Object.fromEntries(variables))],
  ]);
}

/** The mesh has only the files of the services that were deployed. A missing one would be mounted as an empty folder. */
function requireStoredFiles(name: string, source: AppSource, services: readonly string[]): void {
  const { project, tree } = readSource(name, source, []);
  for (const service of services) {
    const model = child(project?.model, 'services', service);
    const paths = itemsOf(child(model, 'volumes')).map((mount) => child(mount, 'source'));
    const lacksFile = paths.some((path) => path?.isRelative === true && tree.kindOf(textOf(path)) === 'missing');
    if (lacksFile || child(model, 'build') !== undefined)
      throw refused(`${service} needs files that the mesh does not have`, `Run this command in the folder of ${name}.`);
  }
}
