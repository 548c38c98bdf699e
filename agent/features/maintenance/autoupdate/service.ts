import type { Platform, Service } from '#agent/platform/feature.ts';
import { reportLateFailures, updateApp } from './app-update.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { updateNodes } from './node-rollout.ts';
import { NodeUpdate } from './node-update.ts';
import { recordsOf } from './records.ts';
import { Schedules } from './schedules.ts';

export function start(platform: Platform): Service<'autoupdate'> {
  const records = recordsOf(platform.store);
  const own = new NodeUpdate(platform, records);
  platform.loop('reviewing unattended updates', { every: LIMITS.reviewMs, leaderOnly: true }, () =>
    reportLateFailures(platform, records),
  );
  return {
    ready: () => own.resume(),
    provides: own,
    api: {
      'autoupdate.list': () => new Schedules(platform, records).list(),
      'autoupdate.schedule-app': (input, { principal }) =>
        new Schedules(platform.as(principal), records).ofApp(input, principal),
      'autoupdate.schedule-nodes': (input, { principal }) =>
        new Schedules(platform.as(principal), records).ofNodes(input),
      'autoupdate.run-app': (input, { principal, signal }) => updateApp(platform.as(principal), records, input, signal),
      'autoupdate.run-nodes': async ({ run }, { signal }) => {
        const text = await updateNodes(platform, records, run, signal);
        const summary = `The nodes' packages were updated. ${text}`.slice(0, 1_000);
        await platform.api.call('alerts.notify', { source: 'auto-update', summary, severity: 'warning', key: run });
        return { text };
      },
    },
    rpc: {
      'autoupdate.progress': () => own.progress,
      'autoupdate.update-here': ({ run }) => own.request(run),
    },
    problems: () => own.problems(),
  };
}
