/** Updates the nodes one after another. Each node remembers its part of a run, so any node can repeat this. */
import type { Platform } from '#agent/platform/feature.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { MAINTENANCE_SKILL } from '#agent/platform/peers/selection.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { ignoreFault, isFault } from '#core/errors/fault.ts';
import { stopped } from './errors.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { isCovered, isLeftOut, mayBeOffline, NODES_WORKFLOW, type Records } from './records.ts';

/** A node that an update has left drained comes first. A remote device is the hardest to repair, so it comes last. */
function turnOf(node: NodeView): number {
  if (node.capabilities?.skills.includes(MAINTENANCE_SKILL) === true) return -1;
  return isRemote(node) ? 2 : Number(node.voter);
}

/** Returns a summary. Throws at the first node that fails. */
export async function updateNodes(
  platform: Platform,
  records: Records,
  run: string,
  signal: AbortSignal,
): Promise<string> {
  const policy = records.nodePolicy.local.get('nodes')?.value;
  if (policy === undefined) throw stopped('no schedule for updating nodes is approved');
  const nodes = platform.members
    .list()
    .filter((node) => isCovered(policy, node))
    .toSorted((a, b) => turnOf(a) - turnOf(b) || (a.name < b.name ? -1 : 1));
  const lines: string[] = [];
  for (const listed of nodes) {
    const node = platform.members.get(listed.aid) ?? listed;
    const { aid, name } = node;
    if (isLeftOut(platform, records, node)) {
      lines.push(`${name}: skipped, because it is offline`);
      continue;
    }
    const isTracked = mayBeOffline(platform, node);
    if (isTracked) await records.unfinished.put(aid, run);
    const { outcome, text } = await updateNode(platform, aid, run, signal);
    if (isTracked && outcome !== 'unknown') await records.unfinished.delete(aid);
    if (outcome !== 'done') {
      const summary = [`the update stopped at ${name}: ${text}`, ...lines].join('. ');
      await notifyOfFailure(platform, run, summary);
      throw stopped(summary);
    }
    lines.push(`${name}: ${text}`);
  }
  return lines.join('. ') || 'no node is covered';
}

/** A workflow reports only the runs that its schedule began. Its source and key are these, so that one message goes out. */
async function notifyOfFailure({ api }: Platform, run: string, text: string): Promise<void> {
  const summary = `Not all nodes' packages were updated: ${text}`.slice(0, 1_000);
  await api
    .call('alerts.notify', { source: NODES_WORKFLOW, summary, severity: 'warning', key: run })
    .catch(ignoreFault);
}

async function updateNode(
  { rpc, clock }: Platform,
  node: string,
  run: string,
  signal: AbortSignal,
): Promise<{ readonly outcome: 'done' | 'failed' | 'unknown'; readonly text: string }> {
  let deadline = clock.mono() + LIMITS.absenceMs;
  let unexpectedErrors = 0;
  for (;;) {
    try {
      const { phase, text } = await rpc.call(node, 'autoupdate.update-here', { run }, { signal });
      if (phase === 'done' || phase === 'failed') return { outcome: phase, text };
      deadline = clock.mono() + LIMITS.undoMsMax;
    } catch (error) {
      if (!isFault(error)) throw error;
      unexpectedErrors = error.code === 'RN-CLI-002' ? unexpectedErrors + 1 : 0;
      const isRefused = error.code === 'RN-AUTOUPDATE-001' || unexpectedErrors >= LIMITS.unexpectedErrorsMax;
      const isFinal = isRefused || clock.mono() > deadline;
      if (isFinal) return { outcome: isRefused ? 'failed' : 'unknown', text: error.message };
    }
    await clock.sleep(LIMITS.pollMs, { signal });
  }
}
