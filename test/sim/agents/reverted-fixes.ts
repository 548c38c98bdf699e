/** Fixes of earlier releases, each as the change that takes it out of today's source. */
import type { SourceChange } from '../broken-source.ts';
import type { Plan } from './plan.ts';

interface RevertedFix {
  readonly commit: string;
  readonly fix: string;
  /** Seeds that have found it. The test tries them before the others, and leaves out a fix that has none yet. */
  readonly seeds: readonly number[];
  /** Selects the other seeds. A change of the product can alter a seed's outcome, but never its plan. */
  readonly suits?: (plan: Plan) => boolean;
  readonly changes: readonly SourceChange[];
}

const change = (file: string, from: string, to: string): SourceChange => ({
  file: `agent/features/deploy/${file}`,
  from,
  to,
});

const OUTAGES = ['power-cut', 'unplug'];

const beginsWith = ({ steps: [first] }: Plan, kinds: readonly string[], durationMsMin = 0): boolean =>
  kinds.includes(first!.kind) && first!.durationMs > durationMsMin;

const failoversIn = ({ nodes, steps }: Plan): number =>
  nodes < 3
    ? 0
    : steps.filter((step) => OUTAGES.includes(step.kind) && step.isOnHolder && step.durationMs > 12_000).length;

export const REVERTED_FIXES: readonly RevertedFix[] = [
  {
    commit: 'f0b2a8b5',
    fix: 'a standby that was cut off decides again before it takes over',
    seeds: [],
    changes: [
      change(
        'volumes/takeover/standby.ts',
        'revision } = await this.#set.read();\n    const ask',
        'revision } = this.#set.entry;\n    const ask',
      ),
      change('volumes/takeover/standby.ts', 'if (isDue && isUsable(', 'if (isUsable('),
      change('volumes/lease/lease-steps.ts', ' && !facts.isReconnecting', ''),
    ],
  },
  {
    commit: '8da99a35',
    fix: 'an app fails over from a full disk',
    seeds: [9],
    suits: (plan) => plan.nodes > 2 && beginsWith(plan, ['disk-full'], 25_000),
    changes: [
      change('volumes/storage/pool.ts', 'get isDiskFull(): boolean {', 'get isDiskFull(): boolean { return false;'),
    ],
  },
  {
    commit: '9cfe40a3',
    fix: 'an app fails over from a missing disk',
    seeds: [52],
    suits: (plan) => plan.nodes > 2 && beginsWith(plan, ['disk-missing'], 25_000),
    changes: [change('volumes/takeover/standby.ts', 'request.isBroken ? request.epoch : undefined', 'undefined')],
  },
  {
    commit: '2ca50e90',
    fix: 'the notice of a loss outlasts the next failover',
    seeds: [240],
    suits: (plan) => failoversIn(plan) > 1,
    changes: [change('volumes/lease/lease.ts', 'return set.loss === null', 'return true')],
  },
  {
    commit: '6d00d29f',
    fix: "a loss is dated by the former holder's clock",
    seeds: [100],
    suits: (plan) => failoversIn(plan) > 0,
    changes: [change('volumes/replication/receiver.ts', 'this.#matched?.wall ?? wall - ageMs', 'wall - ageMs')],
  },
  {
    commit: 'd3cdbbeb',
    fix: 'an app keeps running when the other of two nodes fails',
    seeds: [12],
    suits: (plan) => plan.nodes === 2 && beginsWith(plan, OUTAGES, 18_000),
    changes: [
      change('volumes/holder/holder.ts', ' || !mayFailOver;', ';'),
      change('volumes/public/gating.ts', 'MEMBERS_MIN = 3', 'MEMBERS_MIN = 2'),
    ],
  },
  {
    commit: 'd3cdbbeb',
    fix: 'the fence renews the lease of a stalled agent',
    seeds: [19],
    suits: (plan) => plan.nodes > 2 && beginsWith(plan, ['agent-stall'], 14_000),
    changes: [change('volumes/sets/local-set.ts', 'reachable.length === tickets.size ? reachable : []', '[]')],
  },
  {
    commit: '6329c261',
    fix: 'a bad update after `app down` is undone',
    seeds: [485],
    suits: (plan) => beginsWith(plan, ['stop']),
    changes: [change('services/deployment/removed-version.ts', 'if (!wasHealthy ||', 'if (true ||')],
  },
  {
    commit: '4b0757cd',
    fix: '`app stop` waits for the containers',
    seeds: [63],
    suits: (plan) => beginsWith(plan, ['stop']),
    changes: [
      change(
        'services/public/deploy-change.ts',
        "request.target.kind === 'stop' && !stopsSome && !isDetached",
        'false',
      ),
    ],
  },
  {
    commit: 'cefb92ab',
    fix: 'a missing disk does not count against a version',
    seeds: [],
    changes: [
      change('services/replicas/replica.ts', 'health.block(messageOf(error));', 'health.fail(messageOf(error));'),
    ],
  },
];
