/** `backup run` for a backup that a node runs. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { systemTimeZone } from '#core/node/time-zone.ts';
import { Fault, ignoreFault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { SECOND } from '#core/time/time.ts';
import { backup } from './backup-command.ts';
import type { Destination, UnrecordedRun } from '../model/schemas.ts';
import { ANY_NODE } from '../model/keys.ts';
import { ALWAYS_OMITTED } from '../reports/coverage.ts';
import { excludesOf, includeOf } from './content-options.ts';
import { describeLoss, newLosses } from '../reports/history-report.ts';
import { handOverKey } from './key-command.ts';
import { DEFAULT_PERIODS } from '../model/history.ts';
import { checkedCredentials } from './schedule-credentials.ts';
import { type Address, addressOf } from '../storage/address.ts';
import { countLost, disproofOf, findingOf, problemOf } from '../reports/report.ts';
import { placeOf } from '../target/target.ts';
import { referenceOf, volumesOfMesh } from '../run/volume-backup.ts';
import { scheduledRun } from '../public/backup-kinds.ts';
import { backUpNow, endBackups, scheduleBackup } from '../public/changes.ts';
import { gapProblems } from '../reports/gaps.ts';

/** How long a result is awaited between two checks that the run is still under way. */
const FOLLOW_MS = 30 * SECOND;
const POLL_MS = 250;

/**
 * Runs `backup run`. A folder that has a schedule needs no --on, and the target may be omitted if there is only one
 * schedule.
 */
export async function runBackup(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const typed = invocation.argument(0);
  const on = invocation.text('on');
  const isOfSchedule = invocation.number('every') !== undefined || !isForHere(invocation);
  if (typed !== undefined && (on !== undefined || !isOfSchedule)) return backupOrSchedule(invocation, context);
  const scheduled = (await clientFor(invocation).call('backups.list', {})).filter(
    (each) =>
      each.schedule !== null &&
      each.path === (typed?.replace(/\/$/, '') ?? each.path) &&
      each.host === (on ?? each.host),
  );
  const [only, other] = scheduled;
  if (only === undefined && typed !== undefined) return backupOrSchedule(invocation, context);
  if (only === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'no backup is scheduled', {
      next: 'Run `robonet backup run /mnt/usb/backup --on NODE --every 1d`.',
    });
  if (other !== undefined) {
    const names = scheduled.map(({ host, path }) => (host === ANY_NODE ? path : `${path} --on ${host}`));
    throw new Fault(ERROR_CODE.invalidCommandLine, 'several backups are scheduled', {
      next: `Name one: ${names.join(', ')}.`,
    });
  }
  if (only.host !== ANY_NODE && !isOfSchedule)
    throw new Fault(ERROR_CODE.invalidCommandLine, `${only.host} runs that backup with the settings of its schedule`, {
      next: `To change them, add --every. For a single run, name ${only.path} and run the command on ${only.host}.`,
    });
  return backupOrSchedule(invocation.with([only.path], { on: only.host === ANY_NODE ? on : only.host }), context);
}

function isForHere(invocation: Invocation): boolean {
  return hasSettings(invocation) || invocation.flag('verify') || invocation.flag('allowShrink');
}

/**
 * Backs up once, or sets, ends or runs a schedule. A remote target that has a schedule is run by a node, unless an
 * option requests other settings.
 */
async function backupOrSchedule(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const address = addressOf(invocation.argument(0) ?? '');
  const hasInterval = invocation.number('every') !== undefined;
  if (invocation.number('drillEvery') !== undefined && !hasInterval)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--drill-every needs --every');
  if (invocation.text('at') !== undefined && !hasInterval)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--at needs --every', { next: 'Add --every 1d.' });
  if (invocation.flag('keepByTime') && !hasInterval)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--keep-by-time needs --every');
  if (address === undefined && (invocation.text('credentials') ?? invocation.number('bandwidth')) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--credentials and --bandwidth are for a remote target');
  if (hasInterval || invocation.text('on') !== undefined || invocation.flag('off'))
    return schedule(invocation, context);
  const known =
    address === undefined || isForHere(invocation)
      ? null
      : await clientFor(invocation).call('backups.find', { path: address.text });
  return known?.schedule == null ? backup(invocation, context) : schedule(invocation, context);
}

function hasSettings(invocation: Invocation): boolean {
  const values = [
    includeOf(invocation),
    excludesOf(invocation),
    invocation.number('keep'),
    invocation.number('bandwidth'),
    invocation.text('credentials'),
  ];
  return invocation.flag('systemDisk') || values.some((value) => value !== undefined);
}

/** A backup that a node runs. Without `node`, any node may run it. */
interface Scheduled {
  readonly node: string | undefined;
  readonly path: string;
  readonly invocation: Invocation;
  readonly context: VerbContext;
}

function schedule(invocation: Invocation, context: VerbContext): Promise<number> {
  const everyMs = invocation.number('every');
  const typed = invocation.argument(0) ?? '';
  const address = addressOf(typed);
  const path = address?.text ?? typed.replaceAll(/\/+/g, '/').replace(/(?<=.)\/$/, '');
  const scheduled = { node: invocation.text('on'), path, invocation, context };
  if (invocation.flag('off')) return endSchedule(scheduled);
  return everyMs === undefined ? runScheduled(scheduled) : setSchedule(scheduled, everyMs, address);
}

async function endSchedule({ node, path, invocation, context }: Scheduled): Promise<number> {
  const place = node === undefined ? await placeOf(clientFor(invocation), path) : { node, path };
  const withList = {
    ...endBackups,
    async run(...given: Parameters<typeof endBackups.run>): Promise<Outcome<object>> {
      const [, { api }] = given;
      const outcome = await endBackups.run(...given);
      return { ...outcome, result: { backups: await api.call('backups.list', {}) } };
    },
  };
  return runChange(withList, place, invocation, context, { document: 'store-backups' });
}

async function isRunning({ node, path, invocation, context }: Scheduled): Promise<boolean> {
  const input = { node, path, dryRun: true };
  return (await clientFor(invocation).call('backups.run', input, { signal: context.signal })).isRunning;
}

/** Asks the node that runs the schedule for a result that the mesh has not recorded, which no other node has. */
async function unrecordedRun({ node, path, invocation, context }: Scheduled): Promise<UnrecordedRun | undefined> {
  const input = { node, path, dryRun: true };
  return (await clientFor(invocation).call('backups.run', input, { signal: context.signal }).catch(ignoreFault))
    ?.unrecorded;
}

/** Lists the backups, each with its latest result. Setting a schedule needs a quorum, so its first run is recorded. */
async function listBackups(scheduled: Scheduled): Promise<readonly Destination[]> {
  const { invocation, context } = scheduled;
  const latest = invocation.number('every') === undefined ? (await unrecordedRun(scheduled))?.backup : undefined;
  const backups = await clientFor(invocation).call('backups.list', {}, { signal: context.signal });
  return backups.map((each) => (each.host === latest?.host && each.path === latest.path ? latest : each));
}

async function hasEnded(scheduled: Scheduled): Promise<boolean> {
  const runner = scheduled.node ?? 'the node';
  return !(await isRunning(scheduled).catch((cause: unknown) => {
    if (!isFault(cause, ERROR_CODE.noLinkToPeer)) throw cause;
    throw new Fault(ERROR_CODE.noLinkToPeer, `the link to ${runner} was lost during its run`, {
      cause,
      effect: 'The run may be unfinished. Earlier generations, and what it has copied, can be restored.',
      next: `Run the command again when ${runner} is back; it resumes.`,
    });
  }));
}

/** Unlike `hasEnded`, this needs no right to start the backup, which the approval of a schedule does not give. */
async function isUnlisted({ path, invocation, context }: Scheduled): Promise<boolean> {
  const operations = await clientFor(invocation).call('operations.list', {}, { signal: context.signal });
  return !operations
    .filter(({ kind, state }) => kind === scheduledRun.name && state === 'running')
    .some(({ input }) => scheduledRun.input.safeParse(input).data?.path === path);
}

async function runScheduled(scheduled: Scheduled): Promise<number> {
  const { node, path, invocation, context } = scheduled;
  const client = clientFor(invocation);
  const runner = node ?? 'the node';
  if (hasSettings(invocation))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      '--include, --exclude, --bandwidth, --credentials, --keep and --system-disk change a schedule',
      {
        next: 'Add --every with its interval.',
      },
    );
  let exit: ExitCode | undefined;
  const run = async (): Promise<Outcome<undefined>> => {
    let before = await listBackups(scheduled);
    // A run in progress has already listed the file store, so its result does not cover files that were stored since.
    if (await isRunning(scheduled)) {
      const note = systemClock.after(2 * SECOND, () =>
        context.output.note(printable(`waiting for the run that is under way on ${runner}; another one follows`)),
      );
      await nextResult(scheduled, before, () => hasEnded(scheduled)).finally(() => clearTimeout(note));
      before = await listBackups(scheduled);
    }
    await client.call('backups.run', { node, path, dryRun: false });
    exit = await followRun(scheduled, before, hasEnded);
    return { message: '' };
  };
  return runChange({ ...backUpNow, run }, { node, path }, invocation, context, {
    document: null,
    exitCode: () => exit,
  });
}

async function setSchedule(scheduled: Scheduled, everyMs: number, address: Address | undefined): Promise<number> {
  const { node, path, invocation, context } = scheduled;
  const { output } = context;
  const client = clientFor(invocation);
  const before = await client.call('backups.list', {});
  const time = invocation.text('at');
  const settings = {
    node,
    path,
    everyMs,
    ...(time !== undefined && { timeOfDay: time === 'any' ? null : { time, timezone: systemTimeZone() } }),
    keep: invocation.number('keep'),
    periods: invocation.flag('keepByTime') ? DEFAULT_PERIODS : undefined,
    systemDisk: invocation.flag('systemDisk'),
    include: includeOf(invocation),
    excludes: excludesOf(invocation),
    bytesPerSecond: invocation.number('bandwidth'),
    drillEveryMs: invocation.number('drillEvery'),
  };
  // A refusal comes before the question for the credentials.
  if (address !== undefined) await client.call('backups.set-up', { ...settings, dryRun: true });
  for (const excluded of settings.excludes?.filter((each) => !each.startsWith('/')) ?? [])
    if (!(await volumesOfMesh(client, context)).volumes.some((each) => excluded.startsWith(`${referenceOf(each)}/`)))
      output.note(printable(`--exclude ${excluded} is in no volume; see \`robonet volume list\``));
  const credentials = address && (await checkedCredentials(address, invocation, context));
  let exit: ExitCode | undefined;
  const run: typeof scheduleBackup.run = async (resolved, runner) => {
    // A plan with warnings has been printed.
    if (!resolved.hasWarnings) output.note(...resolved.inclusions.map((step) => printable(`About to ${step}.`)));
    await handOverKey(client, context, credentials === undefined ? {} : { [path]: JSON.stringify(credentials) });
    const { message, result: { readers = [] } = {} } = await scheduleBackup.run(resolved, runner);
    if (readers.length > 0) output.note(printable(`the credentials are stored as a secret, for ${readers.join(', ')}`));
    output.line(printable(message));
    exit = await followRun(scheduled, before, isUnlisted);
    return { message: '' };
  };
  const options = { document: null, exitCode: () => exit, asks: 'if-warned' } as const;
  return runChange({ ...scheduleBackup, run }, { ...settings, credentials }, invocation, context, options);
}

/** Waits for the first result of a run that is not in `before`, and prints it. */
async function followRun(
  scheduled: Scheduled,
  before: readonly Destination[],
  isRunOver: (scheduled: Scheduled) => Promise<boolean>,
): Promise<ExitCode | undefined> {
  const { node, path, context } = scheduled;
  const { output } = context;
  const runner = node ?? 'the node';
  context.signal.addEventListener('abort', () =>
    output.note('The backup goes on. `robonet operations` lists it, and can cancel it.'),
  );
  const follow = (): Promise<Destination | undefined> => {
    const deadline = systemClock.mono() + FOLLOW_MS;
    return nextResult(scheduled, before, () => systemClock.mono() >= deadline);
  };
  let result = await follow();
  if (result === undefined) {
    output.note(printable(`waiting for ${runner}; Ctrl-C leaves the run going`));
    for (let isOver = false; !isOver && result === undefined; result = await follow())
      isOver = await isRunOver(scheduled);
  }
  output.document('store-backups', { backups: await listBackups(scheduled) });
  const unrecorded = result && (await unrecordedRun(scheduled));
  if (unrecorded !== undefined) output.note(printable(unrecorded.text));
  // The run has just ended, whatever this computer's clock says.
  const problem = result && problemOf(result, (result.lastFailure ?? result.lastGood)?.at ?? systemClock.wall());
  // This run clears the finding of the earlier run, which the user may not have seen.
  const earlier = before.find(({ host, path: folder }) => host === result?.host && folder === path);
  const found = earlier && findingOf(earlier);
  if (found !== undefined && !output.json) output.complain(printable(`an earlier run ${found}`));
  const losses = (result?.lastFailure ?? result?.lastGood)?.losses ?? [];
  if (!output.json) output.complain(...newLosses(losses, earlier, systemClock.wall()).map(describeLoss).map(printable));
  if (problem !== undefined) {
    if (!output.json) output.complain(printable(problem.text), printable(`  ${problem.next}`));
    const isComplete = problem.code === 'BACKUP_DAMAGED' || problem.code === 'BACKUP_INCOMPLETE';
    const hasLost = (result?.lastGood?.vanished ?? 0) > 0 || countLost(result?.lastGood) > countLost(earlier?.lastGood);
    if (!isComplete || hasLost) return EXIT.failed;
  }
  if (result?.lastGood == null) {
    if (!output.json)
      output.complain(
        printable(`the run on ${runner} ended without a result`),
        '  Its agent has restarted, or an earlier run still locks the target. Run the backup again in a minute.',
      );
    return EXIT.failed;
  }
  const { generation, objects, volumes = 0, bytes, apps = [], omitted = [] } = result.lastGood;
  const kinds = Object.entries({ object: objects, volume: volumes }).filter(([, count]) => count > 0);
  const contents = kinds.map(([noun, count]) => counted(count, noun)).join(' and ');
  // The number is that of the file store. Volumes and settings count their own generations.
  const subject = objects > 0 && apps.length === 0 ? `generation ${generation}` : 'the backup';
  const gaps = gapProblems(result);
  const isWhole = gaps.length === 0 && result.lastGood.lacksSecrets !== true;
  const verdict = isWhole ? 'is complete' : 'is NOT complete';
  output.line(`${subject} ${verdict}${contents === '' ? '' : `: ${contents}`} (${formatBytes(bytes)} in all)`);
  if (result.failedDrills !== undefined)
    output.line(printable(`${disproofOf(result) ?? ''}; repeat it with \`robonet backup drill\``));
  if (apps.length > 0) output.line(printable(`apps and services: ${apps.join(', ')}`));
  for (const text of [...omitted, ALWAYS_OMITTED]) output.line(printable(`not in the backup: ${text}`));
  if (!output.json) output.complain(...gaps.flatMap(({ text, next }) => [text, `  ${next}`]).map(printable));
  return isWhole ? undefined : EXIT.partlyFailed;
}

type Place = Pick<Destination, 'host' | 'path'>;

/** Polls for the result of a run that is not in `before`. Undefined if none has arrived when `isOver` returns true. */
async function nextResult(
  scheduled: Scheduled,
  before: readonly Destination[],
  isOver: () => Promise<boolean> | boolean,
): Promise<Destination | undefined> {
  const runOf = ({ host, lastGood, lastFailure }: Destination): string => `${host} ${lastGood?.at} ${lastFailure?.at}`;
  const known = new Set(before.map(runOf));
  const place = { host: scheduled.node ?? ANY_NODE, path: scheduled.path };
  for (; ; await systemClock.sleep(POLL_MS)) {
    // `isOver` is called first, so that a result which arrives meanwhile is not missed.
    const isLastLook = await isOver();
    const found = matching(await listBackups(scheduled), place).find(
      (each) => (each.lastGood ?? each.lastFailure) !== null && !known.has(runOf(each)),
    );
    if (found !== undefined || isLastLook) return found;
  }
}

/**
 * Returns the backups at the place's path, which several nodes may use. If no backup has the place's host name, all of
 * them match.
 */
function matching(backups: readonly Destination[], place: Place): Destination[] {
  const atPath = backups.filter(({ path }) => path === place.path);
  const named = atPath.filter(({ host }) => host === place.host);
  return named.length > 0 ? named : atPath;
}
