import type { Platform, Problem, Sample, Service } from '#agent/platform/feature.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Ordered } from '#mesh/node/state/views.ts';
import { SENTINEL_LIMITS as LIMITS } from './limits.ts';
import { STAGES } from './model.ts';
import type { PeerState } from './peer-state.ts';
import { MODE_KEY, RELEASE_PREFIX, Runner } from './runner.ts';
import { peerView, statusView } from './views.ts';
import { describeNext, describeState } from './wording.ts';

export function start(platform: Platform): Service<'sentinel'> {
  const { members, store, log } = platform;
  const runner = new Runner(platform);
  const { observer } = runner;
  const sample = (): void => {
    try {
      runner.sample();
    } catch (error) {
      log('error', `Sentinel skipped a window: ${messageOf(error)}`);
    }
  };
  sample();
  const timer = setInterval(sample, LIMITS.windowMs).unref();
  // Deferred, because a restriction must not be applied inside the node's own step.
  const unsubscribe = store.onChange('approved/', () => queueMicrotask(() => runner.applyDecisions()));

  const includeNewMembers = (): void => {
    if (members.list().some(({ aid, self }) => !self && observer.peer(aid) === undefined)) sample();
  };
  const peerOf = (reference: string): PeerState => {
    includeNewMembers();
    const { aid, name } = members.find(reference);
    const peer = observer.peer(aid);
    if (peer !== undefined) return peer;
    throw new Fault('RN-AGENT-019', `${name} is not a peer of this node; a node does not observe itself`, { next: 'Run this command on another node.' });
  };
  const propose = async (key: string, value: string, reason: string): Promise<Ordered<null>> => {
    const { request } = await store.requestApproval({ writes: [{ kind: 'put', key, value }] }, reason);
    return { request, value: null };
  };

  return {
    api: {
      'sentinel.status': () => {
        includeNewMembers();
        return statusView(observer);
      },
      'sentinel.explain': ({ node }) => peerView(observer, peerOf(node)),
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
    },
    // Status lists restricted members by itself, as suspended.
    problems: () =>
      observer.peers
        .filter(({ stage }) => stage === 'alert')
        .map((peer): Problem => ({
          code: peer.withheld === null ? 'SENTINEL_ALERT' : 'SENTINEL_WITHHELD',
          severity: 'warning',
          text: `${describeState(peer)}; ${describeNext(peer, observer.doubt)}`,
          next: `Run \`robonet sentinel explain ${peer.sample.name}\`.`,
        })),
    metrics: () => observer.peers.map(stageMetric),
    stop: () => {
      clearInterval(timer);
      unsubscribe();
      runner.save();
    },
  };
}

function stageMetric({ sample, stage }: PeerState): Sample {
  const help = "A peer's stage: 0 normal, 1 alert, 2 quarantine, 3 disconnect.";
  return { name: 'robonet_sentinel_stage', help, type: 'gauge', value: STAGES.indexOf(stage), labels: { peer: sample.name } };
}
