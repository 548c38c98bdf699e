/** An object or a folder as it was at a time: for `store get --as-of` and `store restore --as-of`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { HOUR } from '#core/time/time.ts';
import type { ObjectInfo } from './contract.ts';
import { errors } from './engine/errors.ts';
import { removeObjects } from './mirror.ts';
import { asFolder, historyUnder } from './names.ts';
import { finish, patient, transfer, type TransferReport } from './transfer.ts';
import { counted } from './wording.ts';

/** A version that is further ahead was dated by a wrong clock. */
const CLOCK_TOLERANCE_MS = HOUR;

interface State {
  readonly isFolder: boolean;
  readonly objects: readonly ObjectInfo[];
  /** The retained versions of each name, newest first. */
  readonly history: ReadonlyMap<string, readonly ObjectInfo[]>;
  /** The names that may have existed at that time, but have no version from it. */
  readonly unknown: TransferReport['failed'];
}

/** For a name whose oldest retained version is later than the wanted time. Undefined if that version created the name. */
function whyUnknown({ previousAt, storedAt }: ObjectInfo): string | undefined {
  if (previousAt !== undefined) return 'its earlier versions have expired or were freed; a backup may have them';
  return storedAt > Date.now() + CLOCK_TOLERANCE_MS ? 'it is dated in the future; choose a version from `robonet store versions`' : undefined;
}

export async function stateAt(client: AgentClient, name: string, time: number, { signal }: VerbContext): Promise<State> {
  const all = await historyUnder(client, name, signal);
  const versionOf = (versions: readonly ObjectInfo[] = []): ObjectInfo | undefined => versions.find(({ storedAt }) => storedAt <= time);
  const isFolder = name.endsWith('/') || versionOf(all.get(name))?.deleted !== false;
  const history = new Map([...all].filter(([each]) => (isFolder ? each.startsWith(asFolder(name)) : each === name)));
  const versions = [...history.values()].map(versionOf);
  const objects = versions.flatMap((version) => (version?.deleted === false ? [version] : []));
  if (objects.length === 0)
    throw new Fault(errors['RN-OBJECT-001'], `the store has no version of "${name}" from ${formatLocal(time).slice(0, 19)}`, {
      next: 'Choose a later time. Versions that have expired may be in a backup: `robonet store restore --from FOLDER --as-of TIME`.',
    });
  const unknown = [...history].flatMap(([each, retained]) => {
    const oldest = retained.at(-1);
    const error = oldest !== undefined && oldest.storedAt > time ? whyUnknown(oldest) : undefined;
    return error === undefined ? [] : [{ name: each, error }];
  });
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
