/**
 * Undoes provisioning: the node leaves its mesh, the agent uninstalls itself, and the files in the manifest are removed. Files that were there before or were
 * added since are kept and listed. The host key stays in known_hosts.
 */
import * as z from 'zod';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { FleetHost, HostEvent } from '#provisioner/fleet/colonize-host.ts';
import type { SerialQueue } from '#provisioner/fleet/fleet.ts';
import type { HostOutcome } from '#provisioner/fleet/outcome.ts';
import { findRootAccess, inspect } from '#provisioner/inspect/inspect.ts';
import { agentCommand, containerData, volumePool } from '#provisioner/target/paths.ts';
import type { Manifest } from '#provisioner/target/manifest.ts';
import { readReply } from '#provisioner/sponsor/agent-replies.ts';
import { asRoot } from '#provisioner/ssh/as-root.ts';
import type { Session, SshSession } from '#provisioner/ssh/session.ts';
import { leaveMesh } from './leave.ts';

export interface UndoOptions {
  readonly dryRun: boolean;
  readonly force: boolean;
  /**
   * A queue shared by the hosts of a run. They leave one at a time, so that no vote is handed to a node that is
   * leaving.
   */
  readonly inTurn: SerialQueue;
  readonly report: (host: FleetHost, news: HostEvent) => void;
  readonly signal: AbortSignal;
}

const uninstallTimeoutMs = 90_000;

/** Folders that provisioning may create but does not own. They are kept if they are not empty. */
const sharedFolders: readonly string[] = ['/usr/local/bin', '/etc/robonet'];

/**
 * A script that removes the paths in its arguments, which must come deepest first. A shared folder is removed only if
 * it is empty. It prints the paths that remain, and the files that remain in /etc/robonet.
 */
const removeScript = `
for path in "$@"; do
  case $path in ${sharedFolders.join('|')}) rmdir "$path" 2>/dev/null ;; *) rm -rf "$path" ;; esac
done
command -v systemctl >/dev/null 2>&1 && [ -d /run/systemd/system ] && systemctl daemon-reload
for path in "$@"; do
  case $path in /etc/robonet) [ ! -d "$path" ] || find "$path" ! -type d ;; *) [ ! -e "$path" ] || printf '%s\\n' "$path" ;; esac
done
exit 0
`;

/**
 * A script that unmounts the volume pool. The mount would keep deleted volumes readable, and a later installation could
 * not use its own.
 */
const unmountScript = `! mountpoint -q ${volumePool} || umount --lazy ${volumePool}`;

/** Prints the folder of each app that has files outside its volumes. */
const containerDataScript = `for app in ${containerData}/*; do [ -z "$(find "$app" -type f 2>/dev/null | head -1)" ] || echo "$app"; done`;

/** Returns the paths to remove, deepest first. It is pure, so that `--dry-run` shows exactly this list. */
export function undoPaths(manifest: Manifest): readonly string[] {
  return [...manifest.created].sort((a, b) => b.length - a.length || (a < b ? -1 : 1));
}

/** Undoes the provisioning of one host, and returns a failure as its outcome instead of throwing. */
export async function undoHost(host: FleetHost, options: UndoOptions): Promise<HostOutcome> {
  const began = performance.now();
  let session: SshSession | null = null;
  const base = (): { label: string; address: string | null; seconds: number } => ({
    label: host.label,
    address: session?.address ?? null,
    seconds: (performance.now() - began) / 1000,
  });
  try {
    options.report(host, { kind: 'phase', text: 'connecting' });
    session = await host.connect(options.signal);
    const access = await findRootAccess(session, host.sudoPassword, options.signal);
    const root = asRoot(session, access);
    options.report(host, { kind: 'phase', text: 'inspecting' });
    const facts = await inspect(root, options.signal);
    const { manifest } = facts;
    if (manifest === null)
      throw facts.agent === null
        ? new Fault(ERROR_CODE.nothingToUndo, `roboNet is not installed on ${host.label}`, {
            next: 'If you meant another host, name that one.',
          })
        : new Fault(ERROR_CODE.nothingToUndo, `the agent on ${host.label} was not installed by \`provision\``);
    const paths = undoPaths(manifest);
    const departed = await options.inTurn(() =>
      leaveMesh(root, facts, { ...options, report: (news) => options.report(host, news) }),
    );
    if (options.dryRun)
      return {
        ...base(),
        kind: 'undo-planned',
        leaves: facts.agent?.running === true ? facts.agent.meshName : null,
        paths,
      };
    options.report(host, { kind: 'phase', text: 'removing the service' });
    await uninstall(host, root, manifest);
    options.report(host, { kind: 'phase', text: `removing ${paths.length} paths` });
    const result = await root.run({
      argv: ['sh', '-c', removeScript, 'robonet-provision', ...paths],
      timeoutMs: uninstallTimeoutMs,
    });
    const remaining = result.stdout.split('\n').filter((line) => line.startsWith('/'));
    const kept = remaining.filter((path) => path.startsWith('/etc/robonet/'));
    const left = remaining.filter((path) => !kept.includes(path) && !sharedFolders.includes(path));
    if (left.length > 0)
      throw new Fault(
        ERROR_CODE.undoIncomplete,
        `${host.label}: ${left.join(', ')} could not be removed: ${result.stderr.trim().slice(0, 200)}`,
      );
    const removed = paths.filter((path) => !remaining.includes(path) && (kept.length === 0 || path !== '/etc/robonet'));
    const appData = await root.run({ argv: ['sh', '-c', containerDataScript], timeoutMs: uninstallTimeoutMs });
    kept.push(...appData.stdout.split('\n').filter((line) => line.startsWith(containerData)));
    return {
      ...base(),
      kind: 'undone',
      departed,
      removed,
      left: ['the host key in your known_hosts', 'the logs of the host', ...kept],
    };
  } catch (error) {
    if (!isFault(error)) throw error;
    return { ...base(), kind: 'failed', fault: error };
  } finally {
    await session?.close();
  }
}

async function uninstall(host: FleetHost, root: Session, manifest: Manifest): Promise<void> {
  if (!manifest.installedService) return;
  // Omit --purge: the manifest already lists the agent's state, and the configuration belongs to the owner.
  const result = await root.run({
    argv: [agentCommand, 'agent', 'uninstall', '--json'],
    timeoutMs: uninstallTimeoutMs,
  });
  // 127: the executable is already gone, which is what a second try after an interrupted undo finds.
  if (result.exitCode !== 0 && result.exitCode !== 127) {
    const reply = readReply(result, z.never());
    throw new Fault(
      ERROR_CODE.undoIncomplete,
      `${host.label}: the agent could not remove its service: ${reply.kind === 'refused' ? reply.message : 'unknown reason'}`,
    );
  }
  const unmounted = await root.run({ argv: ['sh', '-c', unmountScript], timeoutMs: uninstallTimeoutMs });
  if (unmounted.exitCode !== 0)
    throw new Fault(
      ERROR_CODE.undoIncomplete,
      `${host.label}: ${volumePool} stays mounted: ${unmounted.stderr.trim()}`,
    );
}
