/** The command's part in making a project's folders show their volumes (docs/internals/volumes.md#live-folders). */
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path/posix';
import type { AgentClient } from '#agent/api/client.ts';
import { type LiveFolder, PROOF_FILE } from '#agent/features/deploy/volumes/public/live-folders.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE } from '#core/time/time.ts';

/** How long a command waits for volumes to arrive on this node. */
const WAIT_MS = 2 * MINUTE;
const POLL_MS = 250;

export interface WantedFolder {
  readonly volume: string;
  /** Absolute, and without symbolic links. */
  readonly path: string;
  /** If `path` is a single file, its name in the volume. Such a file never shows the volume, but gets its contents back. */
  readonly file?: string | undefined;
  /** True for a single file that the node has no record of yet. */
  readonly isNewFile?: boolean;
  /** When the volume was last filled from the folder. */
  readonly since: number;
  /** True if the folder shows the volume already. */
  readonly isShown: boolean;
  /** True if the command must fill the volume from the folder, although the plan does not ask for that. */
  readonly needsImport: boolean;
}

export interface WantedFolders {
  /** A client of this node's own agent. */
  readonly client: AgentClient;
  readonly node: string;
  readonly folders: readonly WantedFolder[];
  /** True if the app has a live folder that the project no longer mounts. */
  readonly hasOthers: boolean;
}

/** Asks this node to show the volumes in the folders. With `isComplete`, the app's other folders get their files back. */
export async function claimFolders(
  service: string,
  { client, folders }: WantedFolders,
  isComplete: boolean,
  { signal }: VerbContext,
): Promise<void> {
  const { challenge } = await client.call('volumes.folders', { service }, { signal });
  const proof = `${challenge ?? ''}${randomBytes(16).toString('hex')}`;
  const added = folders.filter(({ isShown }) => !isShown);
  const proofFiles = new Set(added.map(({ path }) => join(dirname(path), PROOF_FILE)));
  try {
    for (const { path, file } of added) if (file === undefined) mkdirSync(path, { recursive: true });
    for (const file of proofFiles) {
      rmSync(file, { force: true });
      writeFileSync(file, proof, { mode: 0o600, flag: 'wx' });
    }
    const claimed = folders.map(({ volume, path, since, file }) => ({ volume, path, since, file }));
    await client.call(
      'volumes.claim-folders',
      { service, folders: claimed, proof, isComplete },
      { signal, timeoutMs: 0 },
    );
  } finally {
    for (const file of proofFiles) rmSync(file, { force: true });
  }
}

/** Waits for the folders, and prints their states. Returns whether the node has failed with one of them. */
export async function reportFolders(
  service: string,
  { client, folders: wanted }: WantedFolders,
  mayWait: boolean,
  { output, signal }: VerbContext,
): Promise<boolean> {
  const isNew = ({ volume }: LiveFolder): boolean => wanted.some((each) => each.volume === volume && !each.isShown);
  const isAwaited = (folder: LiveFolder): boolean =>
    isNew(folder) && folder.state !== 'open' && folder.state !== 'copied' && folder.failure === undefined;
  const deadline = systemClock.mono() + (mayWait ? WAIT_MS : 0);
  for (;;) {
    const { folders } = await client.call('volumes.folders', { service }, { signal });
    if (!folders.some(isAwaited) || systemClock.mono() >= deadline) {
      for (const text of folders.flatMap((folder) => describe(folder, isNew(folder)))) output.note(printable(text));
      return folders.some(({ failure }) => failure !== undefined);
    }
    await systemClock.sleep(POLL_MS, { signal });
  }
}

function describe(folder: LiveFolder, isNew: boolean): string[] {
  const { service, path, isFile, state, original, conflict, failure } = folder;
  if (isFile === true)
    return failure === undefined ? [] : [`${path} may not get the file of ${service} back: ${failure}`];
  if (failure !== undefined) return [`${path} does not show the files of ${service}: ${failure}`];
  if (state === 'pending') return [`${path} will show the files of ${service} once the app is on this node.`];
  if (state === 'closed')
    return [`${path} cannot be opened until ${service} is on this node; see \`robonet app move\`.`];
  if (!isNew) return [];
  const texts = [`${path} now shows the files of ${service}.`];
  if (original !== undefined) texts.push(`Its earlier files are in ${original}, until you delete that.`);
  if (conflict !== undefined)
    texts.push(`There, ${conflict} differs from the app's, so no new file was added. Copy over what you need.`);
  return [texts.join(' ')];
}
