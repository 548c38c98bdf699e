/** The drills feature inside the running agent. Faults live only in this process's memory, so a timer or a restart ends them. */
import type { Platform, Service } from '#agent/platform/feature.ts';
import { supervisorPid } from '#agent/service/supervisor-pid.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type FaultName, type Plan, report } from './contract.ts';
import { errors } from './errors.ts';
import { DRILL_LIMITS as LIMITS } from './limits.ts';
import { observeCopiedKey, observeSentinel } from './observe-defences.ts';
import { observeFailure, resultsOf } from './observe.ts';
import { planDrill } from './plan.ts';

const OBSERVERS = {
  'kill-leader': observeFailure,
  split: observeFailure,
  'slow-disk': observeFailure,
  sentinel: observeSentinel,
  'copied-key': observeCopiedKey,
} as const;

export async function start(platform: Platform): Promise<Service<'drills'>> {
  const { node, members, rpc, io, log } = platform;
  const sentinel = await platform.use('sentinel');
  const reports = platform.store.at('reports/', report);
  let timer: NodeJS.Timeout | undefined;
  let isObserving = false;
  const refuseSecond = (): void => {
    if (timer !== undefined || isObserving) throw new Fault(errors.drillCannotRun, 'another drill is running');
  };

  const inject = async (fault: FaultName): Promise<void> => {
    if (fault === 'kill-leader') process.kill(process.pid, 'SIGKILL');
    const reconnect = fault === 'split' ? io.isolate() : undefined;
    if (fault === 'slow-disk') io.diskDelayMs = LIMITS.diskDelayMs;
    await systemClock.sleep(LIMITS.faultMs, { signal: platform.signal }).finally(() => {
      io.diskDelayMs = 0;
      reconnect?.();
    });
    node.networkChanged();
  };
  /** Throws if the fault cannot be injected here. Otherwise has the observer begin, and returns the injection. */
  const prepare = async (id: string, fault: FaultName, observer: string): Promise<() => Promise<void>> => {
    const self = members.self().name;
    if (fault === 'kill-leader' && process.env['NOTIFY_SOCKET'] === undefined && supervisorPid() !== process.ppid)
      throw new Fault(
        errors.drillCannotRun,
        `nothing would restart the agent on ${self}; start it with \`robonet agent start\``,
      );
    const { aid, name } = members.find(observer);
    const host = node.linkedHost(aid);
    if (fault === 'copied-key' && host === null)
      throw new Fault(errors.drillCannotRun, `${self} has no direct connection to ${name}`);
    const misbehave = fault === 'sentinel' ? await sentinel.prepareDrill() : undefined;
    const answer = await rpc.call(aid, 'drills.observe', { id, fault });
    if (host !== null && answer !== null) return () => node.dialAsCopy(host, answer.port);
    return misbehave ?? (() => inject(fault));
  };
  const measure = async (id: string, plan: Plan): Promise<void> => {
    const results = resultsOf(plan, await OBSERVERS[plan.fault](platform, plan));
    const times = results.map(
      ({ text, measuredMs }) => `${text}: ${measuredMs === null ? 'not observed' : `${String(measuredMs)} ms`}`,
    );
    node.record({
      code: 'DRILL_ENDED',
      severity: 'notice',
      text: `drill ${plan.fault} on ${plan.node.name}; ${times.join('; ')}`,
    });
    isObserving = false;
    await reports.put('latest', { id, fault: plan.fault, node: plan.node.name, results });
  };

  return {
    api: {
      'drills.plan': ({ fault, node: named }) =>
        planDrill(node.status(), sentinel.conditions(), fault, named === undefined ? undefined : members.find(named)),
      'drills.report': () => ({ report: reports.local.get('latest')?.value ?? null }),
    },
    highRiskCommands: {
      'drills.inject': async ({ id, fault, observer }) => {
        refuseSecond();
        const run = await prepare(id, fault, observer);
        node.record({
          code: 'DRILL_BEGAN',
          severity: 'notice',
          text: `drill ${fault} begins on ${members.self().name}`,
        });
        timer = systemClock.after(LIMITS.leadMs, () => {
          void run()
            .catch((error: unknown) => log('warning', `the drill was cut short: ${messageOf(error)}`))
            .finally(() => {
              timer = undefined;
            });
        });
        return `drill ${fault}`;
      },
    },
    rpc: {
      'drills.accepts': ({ node: aid }) =>
        node.memberView(aid)?.link === 'open' && sentinel.drillStageOf(aid) === 'normal',
      'drills.observe': ({ id, fault }, { from }) => {
        refuseSecond();
        const plan = planDrill(node.status(), sentinel.conditions(), fault, members.find(from));
        isObserving = true;
        measure(id, plan).catch((error: unknown) => {
          isObserving = false;
          log('warning', `the drill has no report: ${messageOf(error)}`);
        });
        return fault === 'copied-key' ? { port: node.port } : null;
      },
    },
    stop: () => clearTimeout(timer),
  };
}
