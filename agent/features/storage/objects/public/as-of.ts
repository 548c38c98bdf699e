/** An object or a folder as it was at a time: for `store get --as-of` and `store restore --as-of`. */
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { formatLocal } from '#agent/cli/moment.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import type { ObjectInfo } from './object-info.ts';
import { errors } from './errors.ts';
import { folderOf } from './version.ts';
import { versionAt } from './history.ts';
import { removeObjects } from './remove-objects.ts';
import { asFolder, historyUnder } from './names.ts';
import { patient, planning, requireCopy, transfer, type TransferReport, type Work } from './transfer.ts';
import { transferOutcome, transferPlan } from './transfer-texts.ts';

interface State {
  readonly isFolder: boolean;
  readonly objects: readonly ObjectInfo[];
  /** The retained versions of each name, newest first. */
  readonly history: ReadonlyMap<string, readonly ObjectInfo[]>;
  /** The names that may have existed at that time, but have no version from it. */
  readonly unknown: TransferReport['failed'];
}

export async function stateAt(client: ApiCaller, name: string, time: number, context: Work): Promise<State> {
  const prefix = name === '/' ? '' : name;
  const all = await historyUnder(client, prefix, context.signal);
  const purged = await purgedSince(client, prefix, time, context);
  for (const each of purged.keys()) all.set(each, all.get(each) ?? []);
  const now = systemClock.wall();
  const choose = (each: string): ReturnType<typeof versionAt<ObjectInfo>> => {
    const versions = all.get(each) ?? [];
    const hidden = purged.get(each);
    const found = versionAt(versions, time, now);
    if (hidden === undefined || hidden.storedAt < (found.version?.storedAt ?? 0)) return found;
    const version = versions.find(({ etag }) => etag === hidden.etag);
    return version === undefined ? { whyUnknown: 'it was purged; see `robonet store purged`' } : { version };
  };
  const own = choose(name);
  const isFolder = name.endsWith('/') || own.version?.deleted !== false;
  const history = new Map([...all].filter(([each]) => (isFolder ? each.startsWith(asFolder(name)) : each === name)));
  const found = [...history.keys()].map((each) => ({ each, ...choose(each) }));
  const objects = found.flatMap(({ version }) => (version?.deleted === false ? [version] : []));
  const unknown = found.flatMap(({ each, whyUnknown: error }) => (error === undefined ? [] : [{ name: each, error }]));
  if (objects.length === 0) {
    const why = own.whyUnknown ?? (unknown[0] && `${unknown[0].name}: ${unknown[0].error}`);
    const what = `the store has no version of "${name}" from ${formatLocal(time).slice(0, 19)}`;
    throw new Fault(errors.storedFileNotFound, why === undefined ? what : `${what} (${why})`, {
      next: advise`Choose a later time. ${inTerminal('Versions that have expired may be in a backup: `robonet backup restore --from FOLDER --as-of TIME`.')}`,
    });
  }
  const gap = isFolder ? await whyIncomplete(client, asFolder(name), time, now) : undefined;
  if (gap !== undefined)
    context.output.note(`${gap}, so objects that were deleted since may be missing; a backup may have them`);
  return { isFolder, objects, history, unknown };
}

/** Returns, for each name, the newest version from before `time` that was purged after it and is still held. */
async function purgedSince(
  client: ApiCaller,
  prefix: string,
  time: number,
  context: Work,
): Promise<Map<string, ObjectInfo>> {
  const versions = new Map<string, ObjectInfo>();
  for await (const { object, purgedAt } of client.stream('objects.purged', { prefix }, patient(context)))
    if (object.storedAt <= time && time < purgedAt && !versions.has(object.name)) versions.set(object.name, object);
  return versions;
}

/**
 * Returns why a folder's state at that time may lack files, or undefined. A deleted file leaves no trace once it is
 * freed.
 */
async function whyIncomplete(
  client: ApiCaller,
  folder: string,
  time: number,
  now: number,
): Promise<string | undefined> {
  const { keepMs, folders, freedAt = 0 } = await client.call('objects.retention', {});
  const own = folders.find((each) => each.folder === folderOf(folder))?.keepMs ?? keepMs;
  const shortest = folder === '' ? Math.min(keepMs, ...folders.map((each) => each.keepMs)) : own;
  if (now - time > shortest) return `old versions are kept for only ${formatLimit(shortest)}`;
  return freedAt > time ? `versions in the store were freed on ${formatLocal(freedAt).slice(0, 19)}` : undefined;
}

/**
 * Restores a stored file or a folder to its state at a time. It only adds versions, so it can be undone in the same
 * way.
 */
export const restoreAsOf = defineChange({
  name: 'objects.restore-as-of',
  summary: 'Return a stored file or folder to its state at a time.',
  method: 'objects.restore',
  input: z.strictObject({
    name: z.string().min(1),
    time: z.number().describe('in milliseconds since 1970'),
    mirror: z.boolean().default(false).describe('also delete the files that were added since'),
    acceptRisk: z.boolean().default(false),
  }),
  isDirect: true,
  async plan(input, { api }) {
    const warnings: string[] = [];
    const { report, toDelete } = await forEachChanged(api, input, planning(warnings), (object) => {
      requireCopy(object);
      return Promise.resolve(object);
    });
    const changes = [
      ...report.done.map((object) => `restore version ${object.version} of ${object.name}`),
      ...toDelete.map((object) => `delete ${object.name}`),
    ];
    const { steps, exitCode } = transferPlan(changes, 'restore', report.failed);
    return { steps, warnings, comparedBy: steps.toSorted(), resolved: { exitCode } };
  },
  async run(_, context) {
    const { api, input } = context;
    const { acceptRisk } = input;
    const { report, toDelete } = await forEachChanged(api, input, context, async (old) => {
      return (await api.call('objects.restore', { name: old.name, version: old.version, acceptRisk })).object ?? old;
    });
    await removeObjects(api, toDelete, acceptRisk, context);
    const removed = toDelete.map((object) => object.name);
    return transferOutcome({ ...report, ...(removed.length > 0 && { removed }) }, 'restored');
  },
});

/** Calls `work` with each version from that time that is no longer current. `toDelete` is what `--mirror` then deletes. */
async function forEachChanged(
  client: ApiCaller,
  { name, time, mirror }: { readonly name: string; readonly time: number; readonly mirror: boolean },
  context: Work,
  work: (object: ObjectInfo) => Promise<ObjectInfo>,
): Promise<{ readonly report: TransferReport; readonly toDelete: readonly ObjectInfo[] }> {
  const { objects, history, unknown } = await stateAt(client, name, time, context);
  const isCurrent = (object: ObjectInfo): boolean => {
    const [latest] = history.get(object.name) ?? [];
    return (
      latest?.deleted === false && latest.etag === object.etag && isDeepStrictEqual(latest.metadata, object.metadata)
    );
  };
  const existed = new Set([...objects, ...unknown].map((object) => object.name));
  const added = [...history.values()].flatMap(([latest]) =>
    latest?.deleted === false && !existed.has(latest.name) ? [latest] : [],
  );
  const gone = mirror ? added : [];
  if (gone.length < added.length)
    context.output.note(`${counted(added.length, 'newer object')} left in place; --mirror deletes them`);
  const report = await transfer(context, objects, false, async (object) => {
    if (isCurrent(object)) {
      requireCopy(history.get(object.name)?.[0] ?? object);
      return undefined;
    }
    return work(object);
  });
  return {
    report: { ...report, failed: report.failed.concat(unknown) },
    toDelete: report.failed.length === 0 ? gone : [],
  };
}
