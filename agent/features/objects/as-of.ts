/** An object or a folder as it was at a time: for `store get --as-of` and `store restore --as-of`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { ObjectInfo } from './contract.ts';
import { errors } from './engine/errors.ts';
import { versionAt } from './history.ts';
import { removeObjects } from './mirror.ts';
import { asFolder, historyUnder } from './names.ts';
import { finish, patient, transfer, type TransferReport } from './transfer.ts';
import { counted } from './wording.ts';

interface State {
  readonly isFolder: boolean;
  readonly objects: readonly ObjectInfo[];
  /** The retained versions of each name, newest first. */
  readonly history: ReadonlyMap<string, readonly ObjectInfo[]>;
  /** The names that may have existed at that time, but have no version from it. */
  readonly unknown: TransferReport['failed'];
}

export async function stateAt(client: AgentClient, name: string, time: number, { signal }: VerbContext): Promise<State> {
  const all = await historyUnder(client, name, signal);
  const now = Date.now();
  const own = versionAt(all.get(name) ?? [], time, now);
  const isFolder = name.endsWith('/') || own.version?.deleted !== false;
  const history = new Map([...all].filter(([each]) => (isFolder ? each.startsWith(asFolder(name)) : each === name)));
  const found = [...history].map(([each, versions]) => ({ each, ...versionAt(versions, time, now) }));
  const objects = found.flatMap(({ version }) => (version?.deleted === false ? [version] : []));
  const unknown = found.flatMap(({ each, whyUnknown: error }) => (error === undefined ? [] : [{ name: each, error }]));
  if (objects.length === 0) {
    const why = own.whyUnknown ?? (unknown[0] && `${unknown[0].name}: ${unknown[0].error}`);
    const what = `the store has no version of "${name}" from ${formatLocal(time).slice(0, 19)}`;
    throw new Fault(errors['RN-OBJECT-001'], why === undefined ? what : `${what} (${why})`, {
      next: 'Choose a later time. Versions that have expired may be in a backup: `robonet store restore --from FOLDER --as-of TIME`.',
    });
  }
  return { isFolder, objects, history, unknown };
}

/** Adds versions and removes none, so it can be undone in the same way. */
export async function restoreAsOf(invocation: Invocation, context: VerbContext, time: number): Promise<number | undefined> {
  const [client, name, acceptRisk] = [clientFor(invocation), invocation.argument(0), invocation.flag('acceptRisk')];
  if (name === undefined || name === '') throw new Fault('RN-CLI-001', 'say what to restore', { next: 'Name an object or a folder.' });
  const { objects, history, unknown } = await stateAt(client, name, time, context);
  const isCurrent = (object: ObjectInfo): boolean => {
    const [latest] = history.get(object.name) ?? [];
    return latest?.deleted === false && latest.etag === object.etag && JSON.stringify(latest.metadata) === JSON.stringify(object.metadata);
  };
  const existed = new Set([...objects, ...unknown].map((object) => object.name));
  const added = [...history.values()].flatMap(([latest]) => (latest?.deleted === false && !existed.has(latest.name) ? [latest] : []));
  const gone = invocation.flag('mirror') ? added : [];
  if (gone.length < added.length) context.output.note(`${counted(added.length, 'newer object')} left in place; --mirror deletes them`);
  if (invocation.flag('dryRun')) {
    const would = objects.filter((object) => !isCurrent(object)).map((object) => `restore version ${object.version} of ${object.name}`);
    const failures = unknown.map((each) => `fail to restore ${each.name}: ${each.error}`);
    return sayWould(context, ...would, ...gone.map((object) => `delete ${object.name}`), ...failures);
  }
  const report = await transfer(context, objects, false, async (object) =>
    isCurrent(object)
      ? undefined
      : ((await client.call('objects.restore', { name: object.name, version: object.version, acceptRisk }, patient(context))).object ?? object),
  );
  if (gone.length > 0 && report.failed.length === 0) {
    await removeObjects(client, gone, acceptRisk, context);
    report.removed = gone.map((object) => object.name);
  }
  return finish(context, { ...report, failed: report.failed.concat(unknown) }, 'restored');
}
