/** `provision escrow …`: manages the next keys that this machine keeps for provisioned nodes. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { collectNextKey } from '#provisioner/escrow/collect.ts';
import { escrowFolder, EscrowStore } from '#provisioner/escrow/escrow-store.ts';
import { inParallel } from '#provisioner/fleet/fleet.ts';
import { findRootAccess } from '#provisioner/inspect/inspect.ts';
import { nodesSchema, readReply } from '#provisioner/sponsor/agent-replies.ts';
import { asRoot } from '#provisioner/ssh/as-root.ts';
import { sessionHere } from '#provisioner/ssh/here.ts';
import type { SshSession } from '#provisioner/ssh/session.ts';
import { hostOf, hostsOf } from './targets.ts';
import { makeRunContext } from './run-context.ts';

const pullParallel = 10;

/**
 * Opens the escrow folder with the nodes' current names, taken from the local agent or the current context. If neither
 * responds, the names in the escrow files apply.
 */
async function openStore({ env, output, signal }: VerbContext): Promise<EscrowStore> {
  const result = await sessionHere()
    .run({ argv: ['robonet', 'nodes', '--json'], timeoutMs: 10_000, signal })
    .catch((error: unknown) => {
      if (!isFault(error) || signal.aborted) throw error;
      return undefined;
    });
  const reply = result === undefined ? undefined : readReply(result, nodesSchema);
  if (reply?.kind !== 'reply')
    output.detail(`using the names stored in escrow: ${reply?.message ?? '`robonet nodes` did not finish'}`);
  return new EscrowStore(
    escrowFolder(env),
    new Map(reply?.kind === 'reply' ? reply.value.nodes.map(({ aid, name }) => [aid, name]) : []),
  );
}

export async function listEscrow(_invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output } = context;
  const store = await openStore(context);
  const entries = store.list();
  const rows = entries.map((entry) =>
    entry.kind === 'damaged'
      ? [output.palette.bad('damaged'), '-', '-', '-', '-', printable(`${entry.path}: ${entry.why}`)]
      : [
          printable(entry.file.name),
          entry.file.fingerprint,
          printable(entry.file.mesh?.name ?? '-'),
          String(entry.file.rotation + 1),
          formatTimestamp(entry.file.escrowedAt),
          printable(entry.file.host),
        ],
  );
  output.table(['NAME', 'FINGERPRINT', 'MESH', 'FOR ROTATION', 'SINCE', 'HOST'], rows);
  if (rows.length === 0) output.note(`no next keys are in escrow in ${store.folder}`);
  output.document('escrow', {
    folder: store.folder,
    keys: entries.map((entry) =>
      entry.kind === 'damaged'
        ? { path: entry.path, damaged: entry.why }
        : {
            path: entry.path,
            aid: entry.file.aid,
            fingerprint: entry.file.fingerprint,
            name: entry.file.name,
            mesh: entry.file.mesh,
            rotation: entry.file.rotation + 1,
            host: entry.file.host,
            escrowedAt: entry.file.escrowedAt,
          },
    ),
  });
  return entries.some((entry) => entry.kind === 'damaged') ? EXIT.failed : EXIT.ok;
}

export async function showEscrow(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  const { path, ...file } = (await openStore(context)).find(invocation.argument(0) ?? '');
  output.document('escrow-key', { ...file, path });
  output.line(file.nextKey);
  output.note(
    `next key of ${printable(file.name)} (${file.fingerprint}) for rotation ${String(file.rotation + 1)}, from ${path}`,
    'this key is secret. Pipe it: `provision escrow show NAME | ssh HOST sudo robonet identity rotate --next-key -`. To recover on another machine, give the --json output to `robonet identity recover`',
  );
  return undefined;
}

export async function pullEscrow(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const { output, signal } = context;
  const store = await openStore(context);
  const hosts = hostsOf(invocation);
  if (invocation.flag('dryRun')) {
    sayWould(
      context,
      ...hosts.map(({ label }) => `move the next key of ${label} to ${store.folder} and delete it from the host`),
    );
    return EXIT.ok;
  }
  const runContext = makeRunContext(invocation, context);
  const results = await inParallel(hosts, pullParallel, async (named) => {
    let host = runContext.reach.bind(named);
    let fingerprint: string | undefined;
    let session: SshSession | null = null;
    try {
      session = await host.connect(signal).catch((error: unknown) => {
        const known = isFault(error, ERROR_CODE.hostUnreachable) ? store.lastReached(named.label) : undefined;
        if (known === undefined || known.destination === host.destination) throw error;
        host = runContext.reach.bind({ ...hostOf(known.destination), label: named.label });
        fingerprint = known.fingerprint;
        return host.connect(signal);
      });
      const root = asRoot(session, await findRootAccess(session, host.sudoPassword, signal));
      const taken = await collectNextKey(root, store, host.label, {
        signal,
        fingerprint,
        destination: host.destination,
      });
      output.line(
        `${printable(host.label)}: next key of ${printable(taken.name)} (${taken.fingerprint}) for rotation ${String(taken.rotation)} is in ${taken.path}`,
      );
      return { host: host.label, result: 'escrowed' as const, ...taken };
    } catch (error) {
      if (!isFault(error)) throw error;
      output.line(
        `${printable(host.label)}: ${output.palette.bad('failed')}: ${printable(error.message)}`,
        `  effect  ${error.effect}`,
        `  next    ${error.next}`,
      );
      const { code, message, effect, next, exit } = error;
      return { host: host.label, result: 'failed' as const, exit, error: { code, message, effect, next } };
    } finally {
      await session?.close();
    }
  });
  const failed = results.filter((result) => result.result === 'failed');
  output.document('escrow-pull', { folder: store.folder, hosts: results });
  if (failed.length === 0) return EXIT.ok;
  const [only] = failed;
  return results.length === 1 && only !== undefined
    ? only.exit
    : failed.length === results.length
      ? EXIT.failed
      : EXIT.partlyFailed;
}
