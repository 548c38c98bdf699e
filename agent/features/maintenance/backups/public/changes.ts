import * as z from 'zod';
import { defineChange, methodChange } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { nodeReference } from '#agent/platform/contract/inputs.ts';
import { describePolicy, isShorter } from '../model/history.ts';
import { ANY_NODE } from '../model/keys.ts';
import { describeTiming } from '../model/timing.ts';
import { isRemoteAddress } from '../storage/address.ts';
import { runNow } from './run-now.ts';
import { backupSetUp, setUpRequest } from './set-up-kind.ts';
import { describeRestore, subjectOf } from './restore.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { inclusionSteps, undecidedOf } from '../model/contents.ts';
import { includeOfSchedule } from './migrations.ts';

export const endBackups = methodChange({
  method: 'backups.forget',
  summary: 'End the backups to a target.',
  steps: (_, { path }) => [`end the backups to ${path}; its files stay`],
  outcome: (_, { path }) => ({ message: `ended the backups to ${path}; its files stay` }),
});

/** Warns of each app whose volumes a run cannot copy now. */
async function offlineWarnings(api: ApiCaller): Promise<string[]> {
  const { volumes } = await api.call('volumes.inventory', {});
  const apps = new Set(
    volumes.filter(({ isOffline, mayBeAway }) => isOffline && !mayBeAway).map(({ service }) => service),
  );
  return [...apps].map((app) => `A run cannot copy the volumes of ${app} while their node is offline.`);
}

export const scheduleBackup = defineChange({
  name: 'backups.set-up',
  summary: 'Schedule a backup, with the credentials of its target.',
  method: 'backups.set-up',
  input: setUpRequest,
  withoutSecrets: ({ credentials: _credentials, ...settings }) => settings,
  async plan({ credentials: _credentials, ...settings }, { api }) {
    const { path, node = ANY_NODE, everyMs } = settings;
    const { keep, periods, order } = await api.call('backups.set-up', { ...settings, dryRun: true });
    const policy = { keep, everyMs, periods };
    const known = (await api.call('backups.list', {})).find(
      (each) => each.path === path && (isRemoteAddress(path, true) || each.host === node),
    );
    const former = known?.schedule;
    const contents = await api.call('backups.contents', {
      include: includeOfSchedule(order?.settings ?? {}),
      excludes: order?.settings.excludes,
      held: known?.lastGood?.hostPaths,
      isPlan: true,
    });
    const inclusions = inclusionSteps(contents);
    const keepsLess = former != null && isShorter(policy, former);
    const what = `to ${path} on ${node} ${describeTiming(order?.settings ?? settings)}, keeping ${describePolicy(policy)}`;
    const warnings = (await offlineWarnings(api)).concat(
      keepsLess ? [`It keeps ${describePolicy(former)} now; the next run deletes those beyond the new limit.`] : [],
    );
    const undecided = undecidedOf(contents).map(
      ({ text }) => `The backup will lack ${text}. It is not complete until you include or exclude that.`,
    );
    return {
      steps: [`back up ${what}`, ...inclusions],
      details: former == null ? [] : ['This replaces the schedule that this target has.'],
      warnings: [...warnings, ...undecided],
      // A size may be known at one time and not at the next.
      comparedBy: [what, former == null, warnings, contents.hostPaths.map(({ path: each, state }) => [each, state])],
      resolved: { what, inclusions, hasWarnings: warnings.length + undecided.length > 0 },
    };
  },
  async run({ what }, { api, input, operate }) {
    // The dry run seals the credentials for the nodes that may run the backup.
    const { order, readers } = await api.call('backups.set-up', { ...input, dryRun: true });
    if (order === undefined) throw new Fault(ERROR_CODE.invalidRequest, 'the agent did not plan the backup');
    await operate(backupSetUp, order);
    return { message: `scheduled a backup ${what}`, result: { readers } };
  },
});

export const backUpNow = defineChange({
  name: 'backups.run',
  summary: 'Run a scheduled backup now, and wait for its result.',
  method: 'backups.run',
  input: z.strictObject({
    node: nodeReference.optional(),
    path: z.string(),
    drill: z.boolean().default(false).describe('then start each app from the backup'),
  }),
  async plan({ node, path, drill }, { api }) {
    await api.call('backups.run', { node, path, dryRun: true });
    const ofDrill = drill ? ['start a copy of each app from that backup, while the real apps keep running'] : [];
    return {
      steps: [
        `start the backup to ${path} on ${node === undefined || node === ANY_NODE ? 'any node' : node}`,
        ...ofDrill,
      ],
      warnings: await offlineWarnings(api),
      resolved: null,
    };
  },
  async run(_, { api, input: { node, path, drill }, output }) {
    const progress = (text: string): void => output.progress(`You can close this page. Now: ${text}`);
    const result = await runNow(api, { host: node ?? ANY_NODE, path }, { drill, progress });
    if (typeof result === 'string') return { message: `The backup has not finished: ${result}`, hasFailed: true };
    const { drills = [], omitted, lacksData, unrecorded } = result;
    const notIncluded = omitted.length > 0 ? [`Not included: ${omitted.join('; ')}.`] : [];
    return {
      message: `The backup to ${path} has finished.`,
      details: [
        ...drills.map(({ name, ok, text }) => `${name} ${ok ? 'passed' : 'failed'} the drill: ${text}.`),
        ...(drill && drills.length === 0 ? ['It holds no app that a drill can start.'] : []),
        ...(lacksData ? [] : notIncluded),
      ],
      skipped: [
        ...(unrecorded === undefined ? [] : [`However, ${unrecorded}.`]),
        ...(lacksData ? [notIncluded[0] ?? 'It lacks some of the data.'] : []),
      ],
      hasFailed: drills.some(({ ok }) => !ok),
    };
  },
});

export const restoreApp = defineChange({
  name: 'backups.restore-app',
  summary: "Return an app's volumes to a scheduled backup, by default the newest.",
  method: 'backups.restore-app',
  input: z.strictObject({
    name: z.string(),
    from: z.strictObject({ at: z.number(), target: z.string() }).optional().describe('of `backups.dates`'),
  }),
  async plan({ name, from }, { api }) {
    const { at, older = [] } = await api.call('backups.restore-app', { name, ...(from && { from }), dryRun: true });
    const source = older.includes(name) ? 'a backup from before' : 'the backup of';
    const age = formatDuration(Math.max(0, systemClock.wall() - at));
    return {
      steps: [`return the data of ${name} to ${source} ${formatTimestamp(at)} (${age} ago)`],
      details: [`${name} is stopped meanwhile, and its present data is kept.`],
      warnings: older.map(
        (set) => `${set} was offline during that backup. Its data returns to an earlier one, which may be much older.`,
      ),
      comparedBy: [at, older],
      resolved: { at, source },
    };
  },
  async run({ at: ifAt }, { api, input: { name, from } }) {
    const result = await api.call('backups.restore-app', { name, ...(from && { from }), ifAt });
    const { at, older = [] } = result;
    const details = older.length === 0 ? [] : [`That of ${older.join(', ')} is from an earlier one.`];
    return { message: `The data of ${name} is back from the backup of ${formatTimestamp(at)}.`, details, result };
  },
});

export const dismissRestores = defineChange({
  name: 'backups.dismiss-restores',
  summary: 'End the reports on restores that have stopped, or also end running restores.',
  method: 'objects.restore',
  input: z.strictObject({
    app: z.string().optional().describe('only the restores of this app'),
    endsRunning: z.boolean().default(false),
  }),
  async plan({ app, endsRunning }, { api }) {
    const last = app === undefined && !endsRunning ? await api.call('backups.last-restore', {}) : null;
    const ended = (await api.call('backups.restores', {}))
      .filter(({ request }) => app === undefined || subjectOf(request) === app)
      .filter(({ failure }) => failure !== null || endsRunning)
      .map(({ id, request }) => ({ id, what: describeRestore(request) }));
    const ofLast = last === null ? [] : [`stop reporting on the restore from ${last.from}`];
    return { steps: [...ended.map(({ what }) => `end ${what}`), ...ofLast], resolved: { ended, last } };
  },
  async run({ ended, last }, { api, input }) {
    for (const { id } of ended) await api.call('backups.cancel-restore', { id });
    if (last !== null) await api.call('backups.record-restore', { ...last, isFinished: true, missing: [], more: 0 });
    const ifNone = input.endsRunning ? 'no such restore is running' : '`robonet status` reports no incomplete restore';
    const [message = ifNone, ...details] = ended.map(({ what }) => `ended ${what}; what it has restored stays`);
    return { message, details, result: { done: [], unchanged: [], failed: [] } };
  },
});
