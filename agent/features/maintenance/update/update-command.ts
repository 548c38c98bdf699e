/** `robonet update`: installs or rolls back a release on this machine. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { CONFIG_DIRECTORY, STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { REPORT_CHARACTERS_MAX } from '#agent/features/cluster/onboarding/public/limits.ts';
import { isThisProgram } from '#agent/service/executable.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { fetchFirst } from './install/fetch.ts';
import { bringRelease, keptRelease, releaseInUse } from './install/kept.ts';
import { type Candidate, type Offer, refuseOlder, signedAt, worthFetching } from './install/offer.ts';
import { freshPath, takePrevious } from './install/place.ts';
import { keepPlaced, notePlaced } from './install/pushed.ts';
import { askRelease, type Release, type ReleaseSource, unpackRelease } from './install/release.ts';
import { RELEASE_KEY_PATH, trustedKeys } from './install/trusted-keys.ts';
import { refuseUnreadableApps } from './install/unreadable-apps.ts';
import { installRelease, refuseIncompatible } from './install/update.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import { Fault, isFault, isFaultAmong } from '#core/errors/fault.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { ensureDirectory, removeFile, replaceFile } from '#core/node/disk.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import { replaceableExecutable, upgradeAgent } from './upgrade-command.ts';

/** An unpacked and verified release, next to the current executable. */
interface Found {
  readonly release: Release;
  readonly comment: string | null;
  readonly neighbours: readonly string[];
  /**
   * The keys that verified the release, if this node trusts no key yet. They are kept here because their file may have
   * changed since.
   */
  readonly firstKeys?: string | undefined;
  /** The file to offer to peers after the trial; null for a rollback. */
  readonly source: { readonly file: string; readonly offer: Offer } | null;
}

export async function updateAgent(invocation: Invocation, context: VerbContext): Promise<number> {
  if (invocation.flag('self')) return upgradeAgent(invocation, context);
  const file = invocation.text('file');
  if (invocation.flag('finalize')) return (await import('./rollout-command.ts')).finalizeUpgrade(invocation, context);
  if (invocation.flag('everywhere'))
    return (await import('./rollout-command.ts')).updateEverywhere(invocation, context);
  if (file !== undefined && invocation.flag('rollback'))
    throw new Fault(ERROR_CODE.invalidCommandLine, '--file and --rollback cannot be used together');
  const executable = ownExecutable();
  const fresh = freshPath(executable);
  try {
    if (invocation.flag('rollback')) return await install(await previous(executable), executable, invocation, context);
    if (file === undefined) return await installFromPeers(executable, invocation, context);
    const signatureFile = invocation.text('signature') ?? `${file}.minisig`;
    return await install(await checked({ file, signatureFile }, fresh, invocation), executable, invocation, context);
  } catch (error) {
    if (
      isFaultAmong(error, [ERROR_CODE.invalidReleaseSignature, ERROR_CODE.releaseForAnotherMachine]) &&
      !invocation.flag('dryRun')
    )
      await tellMesh(error, context);
    throw error;
  } finally {
    await rm(fresh, { force: true });
  }
}

async function install(
  found: Found,
  executable: string,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const { output, signal } = context;
  const { release, comment, neighbours, firstKeys } = found;
  await refuseIncompatible(freshPath(executable), createClient(SOCKET_PATH), signal);
  if (invocation.flag('rollback') && !invocation.flag('downgrade'))
    await refuseUnreadableApps(buildIdentity, release, createClient(SOCKET_PATH), signal);
  const changed = release.build !== buildIdentity.build;
  const steps = changed
    ? [`replace ${named(buildIdentity)} with ${named(release)}, and roll back if it fails its health check`]
    : [];
  const run = async (): Promise<undefined> => {
    if (firstKeys !== undefined) {
      ensureDirectory(CONFIG_DIRECTORY, 0o755);
      replaceFile(RELEASE_KEY_PATH, utf8(firstKeys), 0o644);
    }
    await bring(found, context);
    if (changed) {
      output.note(`checking ${named(release)}: it has two minutes to start and reconnect`);
      await installRelease({
        executable,
        to: release,
        client: createClient(SOCKET_PATH),
        signal,
        note: output.note.bind(output),
      });
    } else {
      keepPlaced(STATE_DIRECTORY);
    }
    const { version, build } = buildIdentity;
    output.document('update', { from: { version, build }, to: release, changed, signed: comment, neighbours });
    output.line(
      changed
        ? `${named(release)} is in use; \`sudo robonet update --rollback\` returns to ${named(buildIdentity)}.`
        : `nothing to do: ${named(release)} is in use.`,
    );
    return undefined;
  };
  return runLocalChange({ plan: { steps }, run }, invocation, context);
}

/** Reports a refused release to the mesh, because updates are often run by scripts whose output nobody reads. */
async function tellMesh({ message }: Fault, { output, signal }: VerbContext): Promise<void> {
  try {
    await createClient(SOCKET_PATH).call(
      'report',
      { about: 'update', text: `a release was refused: ${message}`.slice(0, REPORT_CHARACTERS_MAX) },
      { signal },
    );
  } catch (error) {
    if (!isFault(error)) throw error;
    output.detail(`the mesh was not notified: ${error.message}`);
  }
}

async function checked(
  { file, signatureFile }: Pick<ReleaseSource, 'file' | 'signatureFile'>,
  fresh: string,
  invocation: Invocation,
): Promise<Found> {
  const key = invocation.text('key');
  const keyFile = key ?? RELEASE_KEY_PATH;
  const { release, comment, digest, keys } = await unpackRelease({ file, signatureFile, keyFile }, fresh);
  const signature = readFileSync(signatureFile, 'utf8');
  if (!invocation.flag('downgrade'))
    refuseOlder({ ...release, signedAt: signedAt(signature) }, releaseInUse(STATE_DIRECTORY));
  const offer = { ...release, arch: process.arch, bytes: statSync(file).size, digest, signature };
  const firstKeys = key !== undefined && !existsSync(RELEASE_KEY_PATH) ? keys : undefined;
  return { release, comment: printable(comment), neighbours: [], firstKeys, source: { file, offer } };
}

/** Keeps a copy of the release to offer to peers. A full disk only prevents that offer; the update continues. */
async function bring({ source }: Found, { output }: VerbContext): Promise<void> {
  if (source === null || keptRelease(STATE_DIRECTORY)?.digest === source.offer.digest) return;
  const { file, offer } = source;
  try {
    await bringRelease(STATE_DIRECTORY, file, offer);
    notePlaced(STATE_DIRECTORY, offer, 'nothing');
  } catch (error) {
    output.note(`peers cannot download the release from this node: ${messageOf(error)}`);
  }
}

/** Installs the newest release that a peer has. */
async function installFromPeers(executable: string, invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const keys = trustedKeys(invocation.text('key'));
  const client = createClient(SOCKET_PATH);
  const candidates = worthFetching(
    releaseInUse(STATE_DIRECTORY),
    await client.call('releases', { arch: process.arch }, { signal }),
    keys,
  );
  const [best] = candidates;
  if (best === undefined) {
    const { version, build } = buildIdentity;
    output.document('update', {
      from: { version, build },
      to: { version, build },
      changed: false,
      signed: null,
      neighbours: [],
    });
    output.line(`nothing to do: no peer has a newer release than ${named(buildIdentity)}.`);
    return EXIT.ok;
  }
  const offered = `${named(best.offer)}, ${formatBytes(best.offer.bytes)}, from ${namesOf(best.holders).join(', ')}`;
  const steps = [
    `fetch ${offered}`,
    `replace ${named(buildIdentity)} with it, and roll back if it fails its health check`,
  ];
  const run = async (): Promise<number> => {
    output.note(`fetching ${offered}`);
    return install(
      await fetched(candidates, freshPath(executable), invocation, context),
      executable,
      invocation,
      context,
    );
  };
  return runLocalChange({ plan: { steps }, run }, invocation, context);
}

function fetched(
  candidates: readonly Candidate[],
  fresh: string,
  invocation: Invocation,
  { output, signal }: VerbContext,
): Promise<Found> {
  const client = createClient(SOCKET_PATH);
  const read = (node: string, digest: string, offset: number): AsyncIterable<Uint8Array> =>
    client.stream('update.download', { node, digest, offset }, { signal });
  const source = { read, stateDirectory: STATE_DIRECTORY, note: output.note.bind(output), signal };
  return fetchFirst(candidates, source, async ({ offer, holders }, file) => {
    const signatureFile = `${file}.minisig`;
    replaceFile(signatureFile, utf8(offer.signature));
    try {
      return { ...(await checked({ file, signatureFile }, fresh, invocation)), neighbours: namesOf(holders) };
    } catch (error) {
      // The download was signed but does not match its offer, so it is deleted.
      removeFile(file);
      throw error;
    } finally {
      removeFile(signatureFile);
    }
  });
}

function namesOf(holders: Candidate['holders']): readonly string[] {
  return holders.map(({ name }) => printable(name));
}

async function previous(executable: string): Promise<Found> {
  if (!takePrevious(executable))
    throw new Fault(ERROR_CODE.cannotSelfUpdate, 'there is no previous release on this machine', {
      next: 'Install the release that you want with `sudo robonet update --file FILE`; add --downgrade if it is older.',
    });
  return {
    release: await askRelease(freshPath(executable), 'the previous release'),
    comment: null,
    neighbours: [],
    source: null,
  };
}

/**
 * Returns the path of the executable that the service runs. Throws unless that is this program, and it may be replaced.
 */
function ownExecutable(): string {
  const executable = replaceableExecutable();
  if (!isThisProgram(executable))
    throw new Fault(ERROR_CODE.cannotSelfUpdate, `this program is not the installed agent, ${executable}`, {
      next: `Run the same command with ${executable}, or install this program: \`sudo robonet update --self\`.`,
    });
  return executable;
}

function named({ version, build }: Release): string {
  return `release ${version} (${build})`;
}
