/** Tells which containers a change restarts or removes, and which finished jobs it runs again. */
import { isSelected } from '../cluster/nodes.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import type { Effect } from '../public/deployment.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal, versionOf } from '../public/versions.ts';
import { type ContainerChanges, containerChanges } from '../replicas/container-changes.ts';
import { othersOf, scopeOf } from '../replicas/update-group.ts';
import { knownValuesOf } from './changed-values.ts';
import type { Draft } from './draft.ts';

const effect = (subject: string, text: string): Effect => ({ kind: 'restart', level: 'notice', subject, text });

export async function restartEffects(draft: Draft, spec: ServiceSpec): Promise<readonly Effect[]> {
  const { name, current, restore, parts } = draft;
  const { replicas, versions } = parts.records.placementOf(name);
  const [replica] = replicas;
  const earlier = versions[replica?.version ?? ''] ?? current;
  if (replica === undefined || spec.containers === undefined || spec.replicas === 0) return [];
  const changes = await changesFrom(draft, earlier, spec);
  const report = (await parts.nodes.reports()(replica.node))?.replicas.find((each) => each.name === name);
  const isNewVersion = replica.version !== versionOf(spec);
  const finished = (report?.containers ?? [])
    .filter((each) => each.state === 'completed' && (spec.containers?.[each.name]?.restart ?? 'always') !== 'always')
    .map((each) => each.name);
  const jobs = earlier !== undefined && isNewVersion ? repeatedJobs(earlier, spec, changes, finished) : [];
  const node = parts.nodes.find(replica.node);
  if (node !== undefined && !isGlobal(spec) && !isSelected(node, spec))
    return [effect(name, `All containers restart, because ${name} leaves ${node.name}.`), ...jobs];
  const others = [...jobs, ...changes.removed.map((each) => effect(each, `Container ${each} is removed.`))];
  if (isNewVersion && restore !== undefined)
    return [effect(name, 'All containers restart, because their data is replaced.'), ...others];
  if (isNewVersion && report?.restartsTogether === true)
    return [effect(name, 'All containers restart, because they were started as one unit.'), ...others];
  const isRunning = (container: string): boolean => !jobs.some(({ subject }) => subject === container);
  return [
    ...changes.replaced.filter(isRunning).map((each) => effect(each, `Container ${each} restarts.`)),
    ...changes.replacedIfValuesChanged
      .filter(isRunning)
      .map((each) => effect(each, `Container ${each} restarts if a private value that it reads has changed.`)),
    ...others,
  ];
}

async function changesFrom(
  draft: Draft,
  earlier: ServiceSpec | undefined,
  spec: ServiceSpec,
): Promise<ContainerChanges> {
  const changes = containerChanges(earlier, spec);
  const runsPresentValues = earlier?.secrets[PRIVATE_VALUES] === draft.current?.secrets[PRIVATE_VALUES];
  if (changes.replacedIfValuesChanged.length === 0 || !runsPresentValues) return changes;
  return containerChanges(earlier, spec, await knownValuesOf(draft));
}

function repeatedJobs(
  earlier: ServiceSpec,
  spec: ServiceSpec,
  { added, removed, replaced, replacedIfValuesChanged }: ContainerChanges,
  finished: readonly string[],
): readonly Effect[] {
  const changed = [...added, ...removed, ...replaced];
  const isInGroupOf = (job: string, containers: readonly string[]): boolean =>
    !othersOf(spec, scopeOf(earlier, spec, containers).group).includes(job);
  return finished.flatMap((job) => {
    const runs = `The finished job ${job} runs again`;
    if (changed.includes(job)) return effect(job, `${runs}.`);
    if (isInGroupOf(job, changed)) return effect(job, `${runs}, because the file ties it to a container that changes.`);
    if (!isInGroupOf(job, [...changed, ...replacedIfValuesChanged])) return [];
    return effect(job, `${runs} if a private value has changed that it, or a container tied to it, reads.`);
  });
}
