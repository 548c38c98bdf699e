/** Records how a run has ended, and writes its report. */
import { adviceOf, advise, inTerminal, listing } from '#core/errors/advice.ts';
import { quoteWord } from '#core/terminal/quoting.ts';
import type { TransferReport } from '#agent/features/storage/objects/public/transfer.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { lacksDataOf } from './missed-apps.ts';
import { missedText, type Destination, type Failure, type Outcome, type Place } from '../model/schemas.ts';
import { ALWAYS_OMITTED } from '../reports/coverage.ts';
import { spaceOf } from '../target/disk.ts';
import { totalBytes } from '../model/generations.ts';
import { openLosses } from '../model/holds.ts';
import { describeLoss, newLosses } from '../reports/history-report.ts';
import { countLost, findingOf } from '../reports/report.ts';
import type { RunResult } from './run-backup.ts';
import { hostPathIdsOf, type SavedItem, SERVICE } from '../state/manifest.ts';
import type { StateResult } from './state-backup.ts';
import type { VolumeResult } from './volume-backup.ts';
import { namesSet, serviceOfSet } from '#agent/features/deploy/volumes/public/node-sets.ts';
import { TORN_ADVICE } from '../reports/gaps.ts';

export interface WholeRun {
  readonly place: Place;
  readonly folder: BackupFolder;
  readonly mountPoint: string;
  /** The backup's record from before the run, as `status` shows it. Null for a new backup. */
  readonly known: Destination | null;
  readonly result: RunResult;
  readonly volumes: VolumeResult | undefined;
  readonly state: StateResult | undefined;
  /** The date of the generations that the run has written. */
  readonly date: number;
  /** When the run began, in monotonic time. */
  readonly startedAt: number;
  /** True if the run has read the whole backup back. */
  readonly isVerified: boolean;
  readonly record: (outcome: Outcome) => Promise<Recording>;
}

export interface Recording {
  /** True if the mesh, or at least the node, has the outcome. */
  readonly isKept: boolean;
  /** Why the mesh has not recorded the outcome. Undefined if it has. */
  readonly unrecorded?: string | undefined;
}

export interface RunReport {
  /** The document `store-transfer`. */
  readonly document: TransferReport;
  readonly path: string;
  readonly lines: readonly string[];
  readonly notes: readonly string[];
  /** Lines that describe the damage and the failures that the run found. */
  readonly findings: readonly string[];
  readonly isGood: boolean;
  readonly unrecorded?: Recording['unrecorded'];
}

export function countKinds(items: readonly SavedItem[]): string {
  const groups = [...Map.groupBy(items, ({ kind }) => kind)];
  return groups.map(([kind, { length }]) => counted(length, kind)).join(', ') || 'no apps or settings';
}

export async function reportRun(
  run: WholeRun,
  { isScheduled, verifiesAll }: { isScheduled: boolean; verifiesAll: boolean },
): Promise<RunReport> {
  const { place, folder, mountPoint, known, result, volumes, state, startedAt, isVerified, record } = run;
  const { path } = folder;
  const omitted = [...(state?.omitted ?? ['apps, secrets and settings (run `robonet update`)'])];
  const offline = volumes?.offline ?? [];
  omitted.push(...offline.map(missedText), ...omissionsOfRemovedApps(volumes, state));
  const { report, generation, policy, ...rest } = result;
  const failure =
    failureOf(result, quoteWord(place.path)) ??
    volumes?.failed.map(({ name: _name, ...each }) => each)[0] ??
    stateFailureOf(state) ??
    volumes?.pruneFailure ??
    state?.pruneFailure;
  const bytes = totalBytes(generation.entries) + (volumes?.bytes ?? 0) + (state?.bytes ?? 0);
  const apps = state?.items.filter(({ kind, name }) => kind === SERVICE && !lacksDataOf(name, volumes));
  const losses = [...openLosses(generation.holds ?? []), ...(state?.losses ?? [])];
  const good = {
    mountPoint,
    date: run.date,
    isVerified,
    apps: apps?.map(({ name }) => name),
    partialApps: apps
      ?.filter((app) => app.omitted.length > 0 || offline.some((set) => namesSet(app.name, set)))
      .map(({ name }) => name),
    omitted,
    undecided: state?.undecided,
    torn: state?.torn,
    hostPaths: state && hostPathIdsOf(state.items),
    excludes: state?.excludes,
    lacksSecrets: state?.lacksSecrets,
    keyId: folder.keyId,
    sealedTo: state?.sealedTo,
    withoutRestic: volumes?.withoutRestic ?? state?.withoutRestic,
    generation: generation.number,
    objects: generation.entries.length,
    volumes: volumes?.names.length,
    sample: generation.entries[0]?.version,
    bytes,
    keep: policy.keep,
    removedApps: state?.removedApps,
    reach: state?.reach,
    losses,
    space: folder.storage.isRemote ? undefined : await spaceOf(path),
  };
  const vanished = await folder.vanished();
  const vanishedOfVolumes = await folder.volumes().vanished();
  const vanishedOfState = await folder.mesh().vanished();
  const repaired = [rest, volumes, state].flatMap((part) => part?.repaired ?? []);
  const setAsideIn: string[] = [];
  for (const each of [folder, folder.volumes(), folder.mesh()])
    if ((await each.countSetAside()) > 0) setAsideIn.push(each.path);
  const lost = {
    setAsideIn,
    lostGenerations: (await folder.countSetAside()) + (volumes?.lostGenerations ?? 0) + (state?.lostGenerations ?? 0),
    lostVersions: rest.lost.length + (volumes?.lostChunks ?? 0) + (state?.lostChunks ?? 0),
    repaired: repaired.length,
    vanished: vanished.length + vanishedOfVolumes.length + vanishedOfState.length,
    wasEmptied: await folder.wasRestarted(),
  };
  const runMs = Math.ceil(systemClock.mono() - startedAt);
  const { isKept, unrecorded } = await record(
    failure === undefined ? { good: { ...good, ...lost, runMs } } : { failure: { ...failure, losses, isVerified } },
  );
  if (isKept && failure === undefined) {
    await folder.forgetLosses(vanished);
    await folder.volumes().forgetLosses(vanishedOfVolumes);
    await folder.mesh().forgetLosses(vanishedOfState);
  }
  const verifiedBytes = rest.verifiedBytes + (volumes?.verifiedBytes ?? 0);
  report.failed.push(
    ...(volumes?.failed.map(({ name, cause }) => ({ name, error: cause })) ?? []),
    ...(state?.failed.map(({ name, error }) => ({ name, error })) ?? []),
  );
  const document = {
    ...report,
    ...(volumes && { volumes: volumes.names }),
    backup: {
      generation: generation.number,
      ...rest,
      repaired,
      verifiedBytes,
      vanished: lost.vanished,
      wasEmptied: lost.wasEmptied,
      omitted: [...omitted, ALWAYS_OMITTED],
    },
  };
  const lines: string[] = [];
  const notes: string[] = [];
  lines.push(
    `generation ${generation.number}; ${counted(rest.generations, 'generation')} kept; ${formatBytes(verifiedBytes)} read back`,
  );
  if (volumes !== undefined)
    lines.push(
      `${counted(volumes.names.length, 'volume')} (${formatBytes(volumes.bytes)}); ${formatBytes(volumes.copiedBytes)} copied; their generation is ${volumes.generation ?? 'not written'}`,
    );
  if (state !== undefined) lines.push(countKinds(state.items));
  for (const text of document.backup.omitted) lines.push(`not in the backup: ${text}`);
  const mostGenerations = Math.max(rest.generations, (await folder.mesh().numbers()).length);
  if (mostGenerations > policy.keep && !(await folder.storage.canDelete()))
    notes.push(`${path} refuses deletes, so it keeps all generations`);
  // This run clears the finding of the earlier run, which the user may not have seen.
  const earlier = known?.schedule == null ? undefined : findingOf(known);
  const gaps = [
    ...(state?.undecided ?? []).map(({ word, text, canInclude }) => {
      const options = [...(canInclude ? ['--include'] : []), ...(word.startsWith('/') ? ['--exclude'] : [])];
      return `the backup is NOT complete: it lacks ${text}. Run it with ${options.map((option) => `${option} ${quoteWord(word)}`).join(' or ')}.`;
    }),
    ...(state?.torn ?? []).map((text) => `the backup may be inconsistent: ${text}. ${TORN_ADVICE.next}`),
  ];
  const findings = [
    ...(earlier === undefined ? [] : [`an earlier run ${earlier}`]),
    ...(lost.wasEmptied
      ? [`${path} held a backup at the last good run and was found empty, so it has no earlier generations`]
      : []),
    ...vanished.map((number) => `generation ${number} has vanished from the disk`),
    ...vanishedOfVolumes.map((number) => `generation ${number} of the volumes has vanished from the disk`),
    ...vanishedOfState.map((number) => `generation ${number} of apps and settings has vanished from the disk`),
    ...(state !== undefined && state.lostChunks + state.lostGenerations > 0
      ? ['damaged beyond repair: an earlier generation of apps and settings']
      : []),
    ...newLosses(losses, known, systemClock.wall()).map(describeLoss),
    ...repaired.map((name) => `repaired: ${name}`),
    ...rest.lost.map((name) => `damaged beyond repair: an older version of ${name}`),
    ...(volumes !== undefined && volumes.lostChunks + volumes.lostGenerations > 0
      ? ['damaged beyond repair: an earlier generation of volumes']
      : []),
    ...(unrecorded === undefined ? [] : [unrecorded]),
    ...gaps,
    ...(failure === undefined ? [] : [`${failure.cause}. ${failure.next}`]),
  ];
  if (known === null)
    notes.push('the backup is encrypted: keep the recovery key somewhere else; `robonet backup key` names its file');
  const hasNewLoss = lost.vanished > 0 || countLost(lost) > countLost(known?.lastGood);
  // Lost generations and versions do not fail a scheduled run, because the schedule would repeat a run that is complete.
  const hasLost = (hasNewLoss && !isScheduled) || (verifiesAll && countLost(lost) > 0);
  // Nor does a gap, which `status` reports. Each repetition would pause the app again.
  const isGood = failure === undefined && !hasLost && (isScheduled || gaps.length === 0);
  return { document, path, lines, notes, findings, isGood, unrecorded };
}

/** Names the apps that were removed while their volumes stayed, because the new generation has only those volumes. */
function omissionsOfRemovedApps(volumes: VolumeResult | undefined, state: StateResult | undefined): string[] {
  const owners = new Set(volumes?.names.map((name) => serviceOfSet(name.split('/')[0] ?? '')));
  const isDeployed = (app: string): boolean =>
    state?.items.some(({ kind, name }) => kind === SERVICE && name === app) ?? true;
  return [...owners]
    .filter((app) => !isDeployed(app))
    .map((app) => `the definition and any host paths of ${app}, which is no longer deployed`);
}

function failureOf({ report, carried, damagedGenerations }: RunResult, path: string): Failure | undefined {
  const [first] = report.failed;
  if (carried.length > 0)
    return {
      cause: `the store has no record of ${counted(carried.length, 'object')} in the backup, such as ${carried[0]}`,
      ...inTerminal(
        `Bring them back with \`robonet backup restore --from ${path} --missing\`, or let them go with \`robonet backup run ${path} --allow-shrink\`.`,
      ),
    };
  if (first !== undefined)
    return {
      cause: `${counted(report.failed.length, 'object')} could not be copied, such as ${first.name}: ${first.error}`,
      ...advise`Check the store with ${listing('store status')}, and run the backup again.`,
    };
  if (damagedGenerations.length === 0) return undefined;
  return {
    cause: `generation ${damagedGenerations.join(', ')} was damaged and is set aside`,
    ...inTerminal('Check the disk, and run the backup again with --verify.'),
  };
}

function stateFailureOf(state: StateResult | undefined): Failure | undefined {
  const [first] = state?.failed ?? [];
  return (
    first && {
      cause: `${first.name} could not be copied: ${first.error}`,
      ...adviceOf(first.next ?? advise`Check ${listing('status')}, and run the backup again.`),
    }
  );
}
