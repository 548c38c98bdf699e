/** Restores one part of a replaced node from a backup, as a child of the operation. */
import { Fault } from '#core/errors/fault.ts';
import { planOnNode, runRestore, summaryOf } from '../public/follow-restore.ts';
import type { RestorePart } from '../public/replacement.ts';
import { errors, NOT_FILLED } from '../storage/errors.ts';
import type { Context } from './parts.ts';

type Job = Parameters<typeof summaryOf>[1];

/** Restores one app, secret or set of volumes to the new node. Throws if any of it fails. */
export async function restoreFromBackup(context: Context, wanted: Omit<RestorePart, 'on'>): Promise<void> {
  const { input, platform, signal, approved, emit } = context;
  const part = { ...wanted, on: input.board.aid };
  const job = (await findRunning(context, part)) ?? (await plan(context, part));
  const { failed } = await runRestore(platform.api, job, await summaryOf(platform.api, job), {
    show: (kind, text) => emit({ kind, text }),
    sign: (request) => approved(request, { method: 'backups.start-restore', input: job }),
    signer: () => Promise.resolve(undefined),
    session: () => Promise.resolve(undefined),
    signal,
  });
  // A host path that was not filled is no failure: its disk has outlived the SD card, and is newer than the backup.
  const failure = failed.find(({ error }) => !error.startsWith(NOT_FILLED));
  if (failure !== undefined) throw new Fault(errors.appPartlyRestored, failure.error);
}

/**
 * Returns the running restore of this part, if any. A restore continues after the attempt that started it has ended.
 */
async function findRunning({ platform }: Context, part: RestorePart): Promise<Job | undefined> {
  const fields = ['from', 'on', 'app', 'secret', 'volume'] as const;
  const same = (await platform.api.call('backups.restores', {})).find(
    ({ request, failure }) => failure === null && fields.every((field) => request[field] === part[field]),
  );
  return same && { node: same.node, id: same.id };
}

/** Has a node plan the restore of one part. The operation's private data is the text of the recovery key. */
async function plan({ platform, privateData, emit }: Context, part: RestorePart): Promise<Job> {
  const key = typeof privateData === 'string' ? privateData : undefined;
  try {
    const { node, id } = await planOnNode(platform.api, { request: { ...part, replace: true }, key });
    return { node, id };
  } catch (error) {
    emit({ kind: 'data', data: { unread: [part] } });
    throw error;
  }
}
