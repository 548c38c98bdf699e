/** Plans what a rollback does with the volumes. */
import { startApp, appHistory } from '../public/remedies.ts';
import type { Target } from '../public/deployment.ts';
import { refused } from '../public/errors.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf, isGlobal } from '../public/versions.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { snapshotOf, snapshotsOf } from '../status/version-history.ts';
import { hasVolumes } from '../data/volume-link.ts';
import { groupToRestore } from '#agent/features/deploy/volumes/public/records.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Draft } from './draft.ts';
import { isSettled } from '../public/state-words.ts';
import { listServices } from '../status/views.ts';
import { SERVICE_LIMITS as LIMITS } from '../public/limits.ts';

/**
 * Returns the version that last started on a later version's data, in a rollback that was undone or after an update
 * whose data was kept. Undefined if there is none.
 */
export async function versionWithoutItsData({ parts, name }: Draft): Promise<string | undefined> {
  const beforeKeptUpdate = parts.volumes.keptUpdateOf(name)?.from;
  if (beforeKeptUpdate != null) return beforeKeptUpdate;
  const deployment = parts.records.deploymentsOf(name).last;
  if (deployment?.kind === 'rollback' && deployment.undo !== undefined) return deployment.version;
  const last = (await snapshotsOf(parts, name)).flatMap(({ updates = [] }) => updates).at(-1);
  const version = versionOf(parts.records.find(name).value.spec);
  return last?.to === version && parts.records.placementOf(name).failed.includes(last.from ?? '') ? version : undefined;
}

/**
 * Adds the notice for a rollback that keeps the data. The notice names the version, because after this rollback the
 * default would be the version that it replaced.
 */
export async function planKeptData(
  { name, acting, effects }: Draft,
  earlier: string,
  wanted: ServiceSpec,
): Promise<void> {
  if (!hasVolumes(wanted) || wanted.containers === undefined) return;
  const isOnTrial = (await acting.use('volumes')).versionsOf(name)?.onTrial !== undefined;
  const statement = isOnTrial
    ? 'An update is under way. Unless it first becomes healthy or exchanges data with the outside, the data returns to the state before it.'
    : 'The data stays as it is.';
  const hint = ` To take it back too, run \`robonet app rollback ${name} ${earlier.slice(0, 7)} --with-data\`.`;
  const text = isOnTrial ? statement : statement + hint;
  effects.push({ kind: 'data-stays', level: 'notice', subject: name, text, statement });
}

/** Whether the definition runs on the data of a failed update, unless the deployment restores other data. */
export function startsOnFailedData({ parts: { volumes }, name }: Draft, { replicas }: ServiceSpec): boolean {
  return replicas > 0 && volumes.setsOf(name).some((set) => volumes.keptUpdateOf(set)?.hasFailed === true);
}

/**
 * Adds the change of a deployment that makes the choice which a failed update has left to the owner. The app then
 * starts, even if its definition stays as it is.
 */
export function planChoiceOfData(draft: Draft, target: Target, wanted: ServiceSpec): void {
  const restores = draft.restore !== undefined || (target.kind === 'rollback' && target.withData === true);
  // A start has its own question, and an update without newer images makes no choice.
  if (restores || ['start', 'stop', 'update'].includes(target.kind) || !startsOnFailedData(draft, wanted)) return;
  const text = 'start: on the data that the failed version left';
  const statement = 'It starts on the data that the failed version left.';
  draft.effects.push({ kind: 'data-stays', level: 'change', subject: draft.name, text, statement });
}

/** Adds the question for a start that would make the choice that a failed update has left to the owner. */
export function planStartAfterFailure({ parts, name, effects }: Draft): void {
  const kept = parts.volumes.keptUpdateOf(name);
  if (kept?.hasFailed !== true) return;
  const statement = `${name} will start on the data that a failed version left.`;
  const text = `${statement} To use the data from before that update, first run \`robonet volume restore ${name} --snapshot ${kept.snapshot}\`.`;
  effects.push({ kind: 'data-stays', level: 'confirm', subject: name, text, statement });
}

/**
 * Plans a rollback that restores the data too. `earlier` is the version whose data is restored, and `wanted` is the
 * definition that will run on that data.
 */
export async function planRestoredData(draft: Draft, earlier: string, wanted: ServiceSpec): Promise<void> {
  const { parts, name, acting, effects } = draft;
  if (isGlobal(wanted)) return planRestoredOnNodes(draft, earlier, wanted);
  const snapshot = snapshotOf(earlier, await snapshotsOf(parts, name));
  if (snapshot === undefined)
    throw refused(
      `no reachable node has a snapshot of the data of that version`,
      advise`Choose a version from ${appHistory(name)}. ${inTerminal('Or leave out --with-data.')}`,
    );
  if (wanted.replicas === 0)
    throw refused(
      `${name} is stopped`,
      advise`Run ${startApp(name)} first. To return only its data, run ${inTerminal(`\`robonet volume restore ${name} --snapshot ${snapshot.id}\``)}.`,
    );
  const { committed, onTrial } = (await acting.use('volumes')).versionsOf(name) ?? {};
  const running = onTrial ?? committed ?? parts.records.placementOf(name).proven[0] ?? '';
  const isSameVersion = running === versionOf(wanted);
  if (isSameVersion) {
    // The node restores only when the version changes.
    const input = { volume: name, snapshot: snapshot.id };
    await acting.api.call('volumes.restore', { ...input, dryRun: true });
    draft.steps.push(async ({ signal }) => {
      await acting.api.call('volumes.restore', input, { signal });
      await restarted(draft, signal);
    });
    effects.push({
      kind: 'restore',
      level: 'change',
      subject: name,
      text: `volumes: return to the snapshot ${snapshot.id}`,
    });
  } else draft.restore = snapshot.id;
  const kept = isSameVersion ? undefined : parts.volumes.keptUpdateOf(name);
  // A rollback to a version that has not passed its trial would take the app down again.
  const isUnproven =
    onTrial !== undefined || kept !== undefined || parts.records.placementOf(name).failed.includes(running);
  const undo =
    isSameVersion || isUnproven
      ? `run \`robonet volume restore ${name}\` with the --snapshot that \`robonet volume list\` then names`
      : `run \`robonet app rollback ${name} ${running.slice(0, 7)} --with-data\``;
  const group = kept && groupToRestore(kept, snapshot.id);
  const where = group === undefined ? '' : ` to ${listOf(group.volumes, Infinity)}`;
  const text = `Everything that ${name} has written${where} since ${formatTimestamp(snapshot.at)} will be set aside as a snapshot. To get it back, ${undo}.`;
  effects.push({ kind: 'writes-set-aside', level: 'confirm', subject: snapshot.id, text });
}

/** Plans the data rollback of a global service. Each node restores its own snapshot when its version changes. */
async function planRestoredOnNodes(draft: Draft, earlier: string, wanted: ServiceSpec): Promise<void> {
  const { parts, name, acting, effects } = draft;
  const volumes = await acting.use('volumes');
  const sets = parts.volumes.setsOf(name).filter((set) => {
    const { committed, marks = [] } = volumes.versionsOf(set) ?? {};
    return committed !== undefined && committed !== versionOf(wanted) && marks.some(({ from }) => from === earlier);
  });
  if (sets.length === 0 || wanted.replicas === 0)
    throw refused(
      `no node runs a later version of ${name} and has a snapshot of that version`,
      inTerminal(`Choose a snapshot for each node from \`robonet volume snapshots ${name}@NODE\`.`),
    );
  draft.restore = earlier;
  const text = `Everything written to ${sets.join(', ')} since that version ran there will be set aside as a snapshot. Other nodes keep their data.`;
  effects.push({ kind: 'writes-set-aside', level: 'confirm', subject: name, text });
}

/**
 * Waits, up to a deadline, until the service is healthy after a restore. A replica reports its earlier state until its
 * next check, or the end of its backoff.
 */
async function restarted({ parts, name }: Draft, signal: AbortSignal): Promise<void> {
  const { clock } = parts.platform;
  const deadline = clock.mono() + 2 * LIMITS.backoffMsMax;
  do await clock.sleep(LIMITS.checkMs + LIMITS.startingCheckMs, { signal });
  while (clock.mono() < deadline && !(await listServices(parts, name)).some(isSettled));
}
