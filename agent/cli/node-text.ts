/** Shared wording for nodes, trust and conditions in command output. Pure. */
import { COLONIZE, colonizes } from '#agent/platform/peers/colonize-skill.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import type { Palette } from '#core/node/command-line/palette.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { Millis } from '#core/time/time.ts';
import type { ClosedView, NodeView } from '#mesh/node/state/views.ts';
import { isRemote, mayRunOwn } from '#agent/platform/peers/remote.ts';

/**
 * Describes whether a node is online, such as "online (this node)", "online, not reachable from here" or "offline, last
 * seen 3 min ago".
 */
export function onlineWords(node: NodeView, now: Millis, palette: Palette): string {
  if (node.self) return palette.good('online (this node)');
  const seen = node.lastSeen === null ? 'not seen yet' : `last seen ${formatRelative(node.lastSeen, now)}`;
  switch (node.liveness) {
    case 'up':
      if (node.unstable) return palette.warn('unstable');
      if (node.via !== undefined) return palette.good(`online, via ${node.via}`);
      return node.link === 'failing' ? palette.warn('online, not reachable from here') : palette.good('online');
    case 'suspect':
      return palette.warn(`not responding, ${seen}`);
    case 'down':
      return palette.bad(`offline, ${seen}`);
    case 'stopped':
      return palette.dim(`stopped, ${seen}`);
    case 'left':
      return palette.dim('left');
  }
}

/** Describes a node's roles, such as "voter, leader". */
export function roleWords(node: NodeView): string {
  // A founder keeps the role `voter` after it has given up its vote.
  const role = node.role === 'voter' && !node.voter ? 'member' : node.role;
  return [
    isRemote(node) && role === 'member' ? 'remote' : printable(role),
    ...(node.voter && (node.witness || node.role !== 'voter') ? [node.witness ? 'witness' : 'voter'] : []),
    ...(node.leader ? ['leader'] : []),
    ...(colonizes(node) ? [COLONIZE] : []),
  ].join(', ');
}

/**
 * Describes a node's trust level and score, such as "T2 0.41", or "new (T0 0.00)" for a healthy new node. A dash for
 * this node.
 */
export function trustWords(node: NodeView): string {
  if (node.trust === null) return '-';
  const standing =
    node.trust.standing === 'clear' ? (node.access?.suspended == null ? '' : ' suspended') : ` ${node.trust.standing}`;
  const trust = `T${String(node.trust.level)} ${node.trust.score.toFixed(2)}`;
  return node.access?.isNew === true ? `new (${trust})` : `${trust}${standing}`;
}

/** Whether a node's trust restricts what it may do. Lists show trust only then. */
export function isRestricted({ trust, access }: NodeView): boolean {
  if (trust === null) return false;
  return (
    trust.standing !== 'clear' ||
    access?.suspended != null ||
    (access?.rights.work === false && !isRemote({ access })) ||
    !mayRunOwn({ access })
  );
}

/** Describes a node's health: the kinds of its open conditions, or else "ok", or "unknown" if it does not respond. */
export function conditionWords(node: NodeView, palette: Palette): string {
  const open = node.conditions.filter((condition) => condition.until === null);
  const isKnown = node.capabilities !== null && (node.self || node.liveness === 'up');
  if (open.length === 0) return isKnown ? 'ok' : palette.dim('unknown');
  const text = open.map((condition) => condition.kind).join(', ');
  return open.some((condition) => condition.severity === 'critical') ? palette.bad(text) : palette.warn(text);
}

/** Describes a node's hardware, such as "Raspberry Pi 4 Model B, arm64, 4 cores, 3.7 GiB". */
export function machineWords(node: NodeView): string {
  const { capabilities } = node;
  if (capabilities === null) return '-';
  return `${printable(capabilities.model ?? capabilities.profile)}, ${printable(capabilities.arch)}, ${String(capabilities.cpu.cores)} core${capabilities.cpu.cores === 1 ? '' : 's'}, ${formatBytes(capabilities.memoryBytes)}`;
}

/**
 * Describes a closed identity, such as "attic (ABCD-…), closed 2026-01-01 10:00:00Z; replaced by new-attic (EFGH-…)".
 */
export function closedWords({ name, fingerprint, closedAt, successor }: ClosedView): string {
  const after =
    successor === null
      ? ''
      : `; replaced by ${printable(successor.name ?? 'another identity')} (${successor.fingerprint})`;
  return `${printable(name)} (${fingerprint}), closed ${formatTimestamp(closedAt)}${after}`;
}

/** Formats the round-trip time to a node, such as "0.8 ms", or a dash if it is unknown. */
export function rttWords(node: NodeView): string {
  if (node.rttMs === null) return '-';
  return node.rttMs < 1_000 ? `${node.rttMs.toFixed(1)} ms` : formatDuration(node.rttMs);
}
