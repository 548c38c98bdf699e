/**
 * Computes the service definition for each kind of deployment target. The Compose parser is loaded only for a target
 * with a source.
 */
import { appLog, startApp, appHistory } from '../public/remedies.ts';
import { editSource } from '../public/compose/edit-source.ts';
import { imagesOf } from '../public/containers.ts';
import type { Target } from '../public/deployment.ts';
import { errors, refused } from '../public/errors.ts';
import type { AppSource } from '../public/source.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { afterStart, afterStop, stoppedContainers, withReplicas } from '../public/stopped-containers.ts';
import { rolledBack, versionOf } from '../public/versions.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { CATALOG_FILE, catalogOfferOf, catalogUpdateOf, hasChanges, withCatalogImages } from './catalog-updates.ts';
import {
  isLost,
  loadSource,
  privateFilesOf,
  publicSource,
  type StoredSource,
  wholeSource,
} from '../records/stored-source.ts';
import type { Draft } from './draft.ts';
import { planUploads } from './encryption-steps.ts';
import { withRestartForFailover } from './failover-restart.ts';
import { lastAppliedOf, withKeptSettings } from './kept-settings.ts';
import { requireKey, requireReadableSource, noteKeptVariables, withKeptValues } from './kept-values.ts';
import { withConversions, withImageVolumes } from './image-volumes.ts';
import { movedTag, planImages } from './images.ts';
import {
  planChoiceOfData,
  planKeptData,
  planRestoredData,
  planStartAfterFailure,
  startsOnFailedData,
  versionWithoutItsData,
} from './rollback-data.ts';

export async function wantedSpec(draft: Draft, target: Target): Promise<ServiceSpec> {
  const spec = await specOf(draft, target);
  planChoiceOfData(draft, target, spec);
  // A rollback must return to the very version that the snapshots name.
  return target.kind === 'rollback' ? spec : withRestartForFailover(draft, spec);
}

async function specOf(draft: Draft, target: Target): Promise<ServiceSpec> {
  const { name, parts } = draft;
  const present = (): ServiceSpec => draft.current ?? parts.records.find(name).value.spec;
  switch (target.kind) {
    case 'compose':
    case 'edit': {
      const { composeSpec } = await import('./compose.ts');
      if (target.kind === 'compose') draft.unbuilt = target.unbuilt;
      if (target.kind === 'compose') draft.images = target.images;
      if (target.kind === 'compose') draft.fromDocker = target.fromDocker;
      if (target.kind === 'compose') draft.moveIn = target.moveIn;
      draft.isEdit = target.kind === 'edit';
      const source = await sourceOf(draft, target);
      const spec = await composeSpec(draft, source, target.kind === 'compose' && target.pull === true);
      if (target.kind !== 'compose' || target.starts === undefined || draft.current === undefined) return spec;
      return afterStart(
        { ...spec, stopped: stoppedContainers(draft.current) },
        withReplicas(spec, target.starts),
        spec.replicas,
      );
    }
    case 'spec': {
      const { source, isFromFile = false } = target;
      const given = withKeptValues(draft, target.spec);
      const spec = isFromFile
        ? await withKeptSettings(draft, { spec: given, isUnpublished: false }, () => lastAppliedOf(draft))
        : given;
      noteKeptVariables(draft, given, spec);
      planUploads(draft, target);
      if (source !== undefined) await (await import('./compose.ts')).attachSource(draft, source, spec);
      return { ...spec, containers: spec.containers && (await planImages(draft, spec.containers)) };
    }
    case 'update':
      return updated(draft, present(), target);
    case 'rollback':
      return rollback(draft, present(), target);
    case 'place':
      return { ...present(), on: [target.node] };
    case 'rename':
      return (await import('./rename.ts')).renamedSpec(draft, target.from);
    case 'restart':
      // A stopped app stays stopped, so that a scheduled restart does not undo its owner's stop.
      if (present().replicas === 0)
        draft.effects.push({
          kind: 'restart',
          level: 'change',
          subject: name,
          text: `Nothing restarts, because ${name} is stopped.`,
        });
      return { ...present(), generation: parts.records.find(name).revision };
    case 'stop':
      if (target.containers !== undefined) return afterStop(present(), known(draft, present(), target.containers));
      return { ...present(), replicas: 0, stopped: undefined };
    case 'start': {
      planStartAfterFailure(draft);
      const specs = [...parts.records.historyOf(name).map(({ spec }) => spec), present()];
      const replicas = specs.findLast((spec) => spec !== null && spec.replicas > 0)?.replicas ?? 1;
      if (target.containers === undefined) return { ...present(), replicas, stopped: undefined };
      return afterStart(present(), known(draft, present(), target.containers), replicas);
    }
  }
}

function known({ name }: Draft, { containers = {} }: ServiceSpec, names: readonly string[]): readonly string[] {
  const unknown = names.find((each) => !Object.hasOwn(containers, each));
  if (unknown !== undefined)
    throw refused(`${name} has no container ${unknown}`, inTerminal(`See \`robonet app ps ${name}\`.`));
  return names;
}

export async function sourceOf(draft: Draft, target: Target): Promise<AppSource> {
  const { parts, name, by } = draft;
  if (target.kind === 'compose') return target.source;
  if (target.kind !== 'edit') throw refused(`the target ${target.kind} has no files`, 'Use the kind compose or edit.');
  const reference = parts.records.sourceOf(name);
  if (reference === undefined)
    throw refused(`the mesh has no Compose file of ${name}`, inTerminal('Run `robonet app up` in its folder.'));
  requireReadableSource(draft);
  const stored = await loadSource(parts.platform, reference.digest);
  if (isLost(parts.platform, stored)) return retypedSource(draft, stored, target);
  const editedFiles = Object.keys(target.files ?? {});
  const { source } = await wholeSource(parts.platform, name, reference.digest, by);
  const privateFiles = by.isManager === true ? stored.withheld : [];
  if (privateFiles.length > 0)
    draft.restrictedEdit = {
      base: source,
      privateFiles,
      editedFiles,
      editedVariables: Object.keys(target.variables ?? {}),
    };
  return editSource(source, target.files, target.variables);
}

/**
 * Rebuilds a source whose private files were lost, from values that the user has entered again. Every variable must be
 * given, so that no app starts with an empty password.
 */
async function retypedSource(draft: Draft, stored: StoredSource, edit: Target & { kind: 'edit' }): Promise<AppSource> {
  const { parts, name, by, effects } = draft;
  parts.platform.policy.check(by, [privateFilesOf(parts.platform, name, by)]);
  const loss = `the private files of ${name} were lost with their node`;
  if (stored.variables.length === 0 || stored.withheld.some((path) => path !== '.env' && !path.startsWith('$')))
    throw refused(
      loss,
      advise`${inTerminal('Run `robonet app up` in its folder, or stop, remove and paste it again.')} Its volumes stay.`,
    );
  if (stored.variables.some((variable) => edit.variables?.[variable] == null))
    throw refused(loss, `Enter all of its variables again: ${stored.variables.join(', ')}.`);
  effects.push({ kind: 'source', level: 'confirm', subject: name, text: `Its .env gets only these values: ${loss}.` });
  return editSource((await publicSource(parts.platform, name, stored)).source, edit.files, edit.variables);
}

async function catalogVersion(draft: Draft, spec: ServiceSpec, isUnattended: boolean): Promise<ServiceSpec> {
  const { name, parts, effects } = draft;
  const notice = (text: string): undefined =>
    void effects.push({ kind: 'source', level: 'notice', subject: name, text });
  const unchecked = (error: unknown): undefined =>
    notice(`Only the present tags of ${name} were checked: ${messageOf(error)}.`);
  if (parts.encryption.lacksKey(name)) {
    // The update rewrites the stored Compose file. A permit lets this node borrow the key.
    const offer = await catalogOfferOf(parts, name).catch(unchecked);
    if (offer != null && hasChanges(offer)) requireKey(draft);
    return spec;
  }
  const update = await catalogUpdateOf(parts, name).catch(unchecked);
  if (update === undefined) return spec;
  for (const field of update.kept) notice(`The catalogue has changed ${field}. Your value stays.`);
  if (!update.changesSettings) return { ...spec, containers: withCatalogImages(draft, spec.containers ?? {}, update) };
  // A standing approval covers only images.
  if (isUnattended)
    throw refused(
      `the catalogue changes more than the images of ${name}`,
      inTerminal(`Run \`robonet app update ${name}\`.`),
    );
  const edited = await specOf(draft, {
    kind: 'edit',
    files: { [CATALOG_FILE]: update.compose },
    variables: update.variables,
  });
  return { ...edited, replicas: spec.replicas, on: spec.on.length > 0 ? spec.on : edited.on };
}

async function updated(
  draft: Draft,
  present: ServiceSpec,
  {
    pins,
    containers: only,
    withCatalog = pins === undefined && only === undefined,
  }: Extract<Target, { kind: 'update' }>,
): Promise<ServiceSpec> {
  const { name, parts, acting, effects } = draft;
  const spec = withCatalog ? await catalogVersion(draft, present, pins !== undefined) : present;
  if (spec.containers === undefined)
    throw refused(`${name} has no images`, inTerminal(`Use \`robonet service update ${name}\`.`));
  const refreshed = known(draft, spec, only ?? Object.keys(pins ?? spec.containers));
  const containers = await planImages(draft, spec.containers, refreshed);
  for (const [container, { digest }] of Object.entries(pins ?? {}))
    if (containers[container]?.pin?.digest !== digest) throw movedTag(containers[container]?.image ?? container);

  // Only a version whose containers all run can be tried, and a schedule must not undo the owner's stop.
  if (pins !== undefined && present.stopped !== undefined)
    throw refused(
      `${name} is not updated while its container ${present.stopped.join(', ')} is stopped`,
      advise`Run ${startApp(name)}.`,
    );
  // A standing approval covers only images.
  const pinned = pins === undefined ? withImageVolumes(draft, { ...spec, containers }) : { ...spec, containers };
  const next = await parts.encryption.withVersion(name, pinned, present);
  const isChanged = versionOf(next) !== versionOf(present);
  const wanted = { ...next, stopped: isChanged ? undefined : present.stopped };
  const { failed } = parts.records.placementOf(name);
  const wasInterrupted = parts.records.wasInterrupted(name, versionOf(wanted));
  // A retry would stop the healthy version at every scheduled update.
  if (failed.includes(versionOf(wanted)) && !wasInterrupted)
    throw new Fault(errors.serviceUnhealthy, `${name} has no newer images than those of the version that failed`, {
      effect: 'Nothing was changed.',
      changedNothing: true,
      ...advise`Read ${appLog(name)}. ${inTerminal('Then run `robonet app up` to correct or retry it.')}`,
    });
  const pushed = (await acting.api.call('images.list', {})).filter(({ isPushed, tags }) => isPushed && tags.length > 0);
  for (const [image, pin] of new Map(Object.values(spec.containers).map((each) => [each.image, each.pin]))) {
    if (!pushed.some(({ digest }) => digest === pin?.digest)) continue;
    const text = `${image} was pushed, so no registry is asked. Push a newer one, or run \`robonet image pull ${image}\`.`;
    effects.push({ kind: 'pushed-image', level: 'notice', subject: image, text });
  }
  return wanted;
}

async function rollback(
  draft: Draft,
  present: ServiceSpec,
  target: Extract<Target, { kind: 'rollback' }>,
): Promise<ServiceSpec> {
  const { name } = draft;
  const { withData = false } = target;
  const version = target.version ?? (withData ? await versionWithoutItsData(draft) : undefined);
  const earlier = await earlierSpec(draft, version);
  const namesFormerNode = earlier.on.some((node) => draft.parts.nodes.find(node) === undefined);
  const converted = await withConversions(draft, earlier, present);
  const wanted = { ...rolledBack(present, converted), ...(namesFormerNode && { on: present.on }) };
  const isUndoneAlready = version === undefined && versionOf(earlier) === versionOf(present);
  if (isUndoneAlready) {
    const advice = advise`To go further back, name a version from ${appHistory(name)}.`;
    if (withData) throw refused(`the last update of ${name} has been undone already`, advice);
    if (startsOnFailedData(draft, wanted)) return wanted;
    const statement = 'The last update has been undone already, and the data stays as it is.';
    const text = `${statement} ${advice.next}`;
    draft.effects.push({ kind: 'data-stays', level: 'notice', subject: name, text, statement });
    return wanted;
  }
  if (withData) await planRestoredData(draft, versionOf(earlier), wanted);
  else await planKeptData(draft, versionOf(earlier), wanted);
  return wanted;
}

async function earlierSpec(draft: Draft, version: string | undefined): Promise<ServiceSpec> {
  const { name, acting } = draft;
  const { records } = draft.parts;
  const entry = records.find(name);
  const next = inTerminal(`See \`robonet service history ${name}\`.`);
  const known = [
    entry.value.spec,
    entry.value.previous,
    ...Object.values(records.placementOf(name).versions),
    ...records.historyOf(name).map(({ spec }) => spec),
  ];
  const earlier =
    version === undefined
      ? records.rollbackOf(entry)
      : known.find((spec) => spec !== null && versionOf(spec).startsWith(version));
  if (earlier == null)
    throw refused(`${name} has no ${version === undefined ? 'earlier healthy version' : `version ${version}`}`, next);
  // Images are kept only for the last healthy version.
  if (version !== undefined && earlier.containers !== undefined) {
    const missing = await acting.api.call('images.missing', {
      digests: [...imagesOf(earlier), ...records.storedBundlesOf(name, earlier)],
    });
    if (missing.length > 0) throw refused(`the mesh no longer has the images or files of version ${version}`, next);
  }
  draft.source = records.sourceOf(name, versionOf(earlier)) ?? null;
  return earlier;
}
