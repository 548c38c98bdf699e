import type { Platform, Sample, Service } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import { prepareDrill } from './drill-calls.ts';
import { gatherActivity } from './gather-activity.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import { STAGES } from './model.ts';
import type { PeerState } from './peer-state.ts';
import { problemsOf } from './problems.ts';
import { MODE_KEY, RELEASE_PREFIX, Runner } from './runner.ts';
import { electorateOf } from './safeguards.ts';
import { refuseMassRevert, revertEverywhere } from './undo.ts';
import { UndoableRecords } from './undoable-records.ts';
import { peerView, statusView } from './views.ts';
import { dependantItems } from '#agent/platform/inventory/item.ts';

export function start(platform: Platform): Service<'sentinel'> {
  const { members, store, clock, health, activity } = platform;
  const runner = new Runner(platform);
  const { observer, drill } = runner;
  const watching = health.loop("watching the peers' behaviour");
  const sample = (): void => void watching.run(() => runner.sample());
  sample();
  const timer = systemClock.every(LIMITS.windowMs, sample).unref();
  // Deferred, because a restriction must not be applied inside the node's own step.
  const unsubscribe = store.onChange('approved/', () => queueMicrotask(() => runner.applyDecisions()));
  const stopCounting = activity.subscribe((from, kind, details) => runner.count(from, kind, details));
  const records = new UndoableRecords(platform);

  const includeNewMembers = (): void => {
    if (members.list().some(({ aid, self }) => !self && observer.peer(aid) === undefined)) sample();
    runner.account();
  };
  const peerOf = (reference: string): PeerState => {
    includeNewMembers();
    const { aid, name } = members.find(reference);
    const peer = observer.peer(aid);
    if (peer !== undefined) return peer;
    throw new Fault(ERROR_CODE.unknownNode, `${name} is not a peer of this node; a node does not observe itself`, {
      next: 'Run this command on another node.',
    });
  };
  /**
   * Finds a node among the current or the removed members, because the owner may ban a node first and undo its changes
   * afterwards.
   */
  const memberOrRemoved = (reference: string): { readonly aid: string; readonly name: string } => {
    try {
      return members.find(reference);
    } catch (error) {
      const removed = platform.node.credentials.findRemoved(reference);
      if (removed === undefined) throw error;
      return removed;
    }
  };
  const propose = async (key: string, value: string, reason: string): Promise<Ordered<null>> => {
    const { request } = await store.requestApproval({ writes: [{ kind: 'put', key, value }] }, reason);
    return { request, value: null };
  };

  const restrictedNames = (): readonly string[] =>
    observer.peers.filter(({ isRestricted }) => isRestricted).map((peer) => peer.sample.name);

  return {
    provides: {
      conditions: () => {
        includeNewMembers();
        const { mesh, mode } = observer;
        const { observers, needed } = mesh === null ? { observers: [], needed: 0 } : electorateOf(mesh);
        return {
          mode,
          console: mesh && ([mesh.self, ...mesh.peers].find(({ isConsole }) => isConsole)?.aid ?? null),
          restricted: restrictedNames(),
          observers: observers.map(({ aid }) => aid),
          needed,
        };
      },
      drillStageOf: (node) => drill.observer?.peer(node)?.stage ?? 'normal',
      prepareDrill: () => prepareDrill(platform),
    },
    inventory: (outlook) =>
      dependantItems(outlook, ({ node, isBan }) => {
        const name = members.list().find(({ aid }) => aid === node)?.name;
        const what = `what ${name ?? 'the node'} has changed in the mesh`;
        return isBan && name !== undefined
          ? [{ what, ends: false, next: `robonet sentinel undo ${name} --since 1d --dry-run` }]
          : [];
      }),
    api: {
      'sentinel.status': () => {
        includeNewMembers();
        return statusView(observer, drill);
      },
      'sentinel.explain': async ({ node }, { signal }) => {
        const view = peerView(observer, peerOf(node), drill);
        return { ...view, ...(await gatherActivity(platform, view, signal)) };
      },
      'sentinel.undo': async ({ node, sinceMs, until = clock.now().wall, dryRun, ...scope }, { principal, signal }) => {
        includeNewMembers();
        const { aid, name } = memberOrRemoved(node);
        const revert = (isDryRun: boolean): ReturnType<typeof revertEverywhere> =>
          revertEverywhere(
            platform,
            records,
            { node: aid, since: until - sinceMs, dryRun: isDryRun, ...scope },
            { principal, signal },
          );
        const isWatched = observer.mode === 'enforce' && observer.peers.length > 0;
        if (!dryRun && principal.proof === undefined && isWatched) refuseMassRevert((await revert(true)).reports);
        const linkedMs = Math.max(0, ...observer.peers.map(({ sample: { linkAgeMs } }) => linkAgeMs ?? 0));
        const result = await revert(dryRun);
        const counts = result.reports
          .filter(({ reverted }) => reverted > 0)
          .map(({ what, reverted }) => `${what}: ${reverted}`);
        if (!dryRun && counts.length > 0)
          platform.authority.record(principal, {
            code: 'SENTINEL_UNDO',
            text: `the changes of ${name} (${counts.join(', ')}) were reverted`,
          });
        return {
          aid,
          name,
          until,
          connectedMs: observer.peers.length > 0 && linkedMs < sinceMs ? linkedMs : null,
          ...result,
        };
      },
      'sentinel.release': ({ node }) => {
        const { aid, name } = members.find(node);
        return propose(RELEASE_PREFIX + aid, name, `release ${name} from Sentinel's restrictions`);
      },
      'sentinel.release-local': ({ node }) => {
        observer.release(peerOf(node), null);
        return { request: null, value: null };
      },
      'sentinel.mode': ({ mode }) => propose(MODE_KEY, mode, `set Sentinel's mode to ${mode}`),
    },
    rpc: {
      'sentinel.report': (signed, { from }) => {
        runner.receive(from, signed);
        return null;
      },
      'sentinel.drill-ready': () => {
        includeNewMembers();
        return null;
      },
      'sentinel.drill-report': (report, { from }) => {
        drill.receive(from, report);
        return null;
      },
      'sentinel.summary': (summary, { from }) => {
        if (observer.peer(from) === undefined) includeNewMembers();
        observer.receiveSummary(from, summary);
        return null;
      },
      'sentinel.activity': ({ node }) => {
        includeNewMembers();
        return observer.peer(node)?.record.activity.hours ?? [];
      },
    },
    problems: () => problemsOf(observer),
    metrics: () => observer.peers.map(stageMetric),
    stop: () => {
      clearInterval(timer);
      unsubscribe();
      stopCounting();
      runner.account();
      for (const { profile } of observer.peers) profile.learn();
      runner.save();
      return records.close();
    },
  };
}

function stageMetric({ sample, stage }: PeerState): Sample {
  const help = "A peer's stage: 0 normal, 1 alert, 2 quarantine, 3 disconnect.";
  return {
    name: 'robonet_sentinel_stage',
    help,
    type: 'gauge',
    value: STAGES.indexOf(stage),
    labels: { peer: sample.name },
  };
}
