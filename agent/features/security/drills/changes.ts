import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { defineChange, type Runner } from '#agent/platform/changes/change.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import { contract, type FaultName, type Plan, type Report } from './contract.ts';
import { errors } from './errors.ts';
import { DRILL_LIMITS as LIMITS } from './limits.ts';

const REPORT_TIMEOUT_MS = 10 * SECOND;

const DURATIONS: Partial<Record<FaultName, string>> = { sentinel: 'about a minute', 'copied-key': 'a few seconds' };

export const seconds = (ms: number): string => `${(ms / SECOND).toFixed(1)} s`;

const newId = (): string => randomBytes(8).toString('hex');

function injection(id: string, fault: FaultName, { node, observer }: Plan): InputOf<Api['approvals.request']> {
  return { name: 'drills.inject', input: { id, fault, observer: observer.aid }, nodes: [node.aid] };
}

export const injectFault = defineChange({
  name: 'drills.inject',
  summary: 'Inject a fault that ends by itself, and measure the recovery.',
  method: 'approvals.request',
  input: contract.api['drills.plan'].input.extend({ reason: z.string().optional() }),
  async plan({ fault, node, reason }, { api }) {
    const plan = await api.call('drills.plan', { fault, node });
    const operation = { ...injection(newId(), fault, plan), reason };
    const promises = plan.targets.map(({ text, promisedMs }) => `Promised: ${text} within ${seconds(promisedMs)}.`);
    return {
      steps: [`run the drill ${fault} on ${plan.node.name}`],
      warnings: [...plan.effects, ...promises],
      approval: await api.call('approvals.preview', { kind: 'operation', operation }),
      resolved: plan,
    };
  },
  async run(plan, context) {
    const { fault, reason } = context.input;
    const id = newId();
    await context.callApproved('approvals.request', { ...injection(id, fault, plan), reason });
    context.output.note(`The drill is running. This takes ${DURATIONS[fault] ?? 'about half a minute'}.`);
    const report = await waitForReport(id, context);
    return { message: '', hasFailed: report.results.some(({ met }) => !met), result: report };
  },
});

async function waitForReport(id: string, { api, signal }: Runner): Promise<Report> {
  const deadline = systemClock.mono() + LIMITS.leadMs + LIMITS.sentinelMsMax + LIMITS.recoveryMs + LIMITS.faultMs;
  const options = { signal, timeoutMs: REPORT_TIMEOUT_MS };
  while (systemClock.mono() < deadline) {
    await systemClock.sleep(SECOND / 2, { signal });
    try {
      const { report } = await api.call('drills.report', {}, options);
      if (report?.id === id) return report;
    } catch (error) {
      // Ignore a failed call, because the client's own agent may be the drill's target.
      if (!isFault(error) || signal.aborted) throw error;
    }
  }
  throw new Fault(errors.drillReportMissing, 'the drill sent no report in time');
}

export const changes = [injectFault];
