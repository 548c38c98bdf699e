/** The drills feature inside the running agent. Faults live only in this process's memory, so a timer or a restart ends them. */
import type { Platform, Service } from '#agent/platform/feature.ts';
import { supervisorPid } from '#agent/service/supervisor-pid.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { type FaultName, type Plan, report } from './contract.ts';
import { errors } from './errors.ts';
import { DRILL_LIMITS as LIMITS } from './limits.ts';
import { observe } from './observe.ts';
import { planDrill } from './plan.ts';

export function start(platform: Platform): Service<'drills'> {
  const { node, members, rpc, io, log } = platform;
  const reports = platform.store.at('reports/', report);
  let timer: NodeJS.Timeout | undefined;
  let isObserving = false;
  const refuseSecond = (): void => {
    if (timer !== undefined || isObserving) throw new Fault(errors.drillCannotRun, 'another drill is running');
  };

  const inject = (fault: FaultName): void => {
    if (fault === 'kill-leader') process.kill(process.pid, 'SIGKILL');
    const reconnect = fault === 'split' ? io.isolate() : undefined;
    if (fault === 'slow-disk') io.diskDelayMs = LIMITS.diskDelayMs;
    timer = systemClock.after(LIMITS.faultMs, () => {
      timer = undefined;
      io.diskDelayMs = 0;
      reconnect?.();
      node.networkChanged();
    });
  };
  const measure = async (id: string, plan: Plan): Promise<void> => {
    const results = await observe(platform, plan);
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
        planDrill(node.status(), fault, named === undefined ? undefined : members.find(named)),
      'drills.report': () => ({ report: reports.local.get('latest')?.value ?? null }),
    },
    highRiskCommands: {
      'drills.inject': async ({ id, fault, observer }) => {
        refuseSecond();
        if (fault === 'kill-leader' && process.env['NOTIFY_SOCKET'] === undefined && supervisorPid() !== process.ppid)
          throw new Fault(
            errors.drillCannotRun,
            `nothing would restart the agent on ${members.self().name}; start it with \`robonet agent start\``,
          );
        await rpc.call(observer, 'drills.observe', { id, fault });
        node.record({
          code: 'DRILL_BEGAN',
          severity: 'notice',
          text: `drill ${fault} begins on ${members.self().name}`,
        });
        timer = systemClock.after(LIMITS.leadMs, () => inject(fault));
        return `drill ${fault}`;
      },
    },
    rpc: {
      'drills.observe': ({ id, fault }, { from }) => {
        refuseSecond();
        const plan = planDrill(node.status(), fault, members.find(from));
        isObserving = true;
        measure(id, plan).catch((error: unknown) => {
          isObserving = false;
          log('warning', `the drill has no report: ${messageOf(error)}`);
        });
        return null;
      },
    },
    stop: () => clearTimeout(timer),
  };
}
