import { continueWhenPossible } from '#agent/features/cluster/members/public/rollout/approved.ts';
import { planProtection } from '#agent/features/work/actions/public/update-plan.ts';
import { approveByRule } from '#agent/lib/requests/standing-approval.ts';
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { SYSTEM_LIMITS } from '#agent/platform/system/limits.ts';
import { reportLateFailures, updateApp } from './app-update.ts';
import { AUTOUPDATE_LIMITS as LIMITS } from './limits.ts';
import { nodeRollout } from './node-rollout.ts';
import { restartProblems } from './node-state.ts';
import { NodeUpdate } from './node-update.ts';
import { takeTurn } from './ordered-update.ts';
import { recordsOf } from './records.ts';
import { notifyOfStop, problemsOfRun, runNodes } from './scheduled-run.ts';
import { Schedules } from './schedules.ts';

export function start(platform: Platform): Service<'autoupdate'> {
  const records = recordsOf(platform.store);
  const own = new NodeUpdate(platform, records);
  platform.loop('reviewing unattended updates', { every: LIMITS.reviewMs, leaderOnly: true }, () =>
    Promise.all([reportLateFailures(platform, records), notifyOfStop(platform, records)]),
  );
  continueWhenPossible(platform, nodeRollout);
  approveByRule(platform, 'the move of unattended updates to a voter', async (writes, by) =>
    (await platform.use('services')).delegations.isMove(writes, by),
  );
  const judging = { every: LIMITS.reviewMs, roundMsMax: SYSTEM_LIMITS.verdictMsMax };
  platform.loop('checking the updated system', judging, () => own.review());
  platform.loop('checking Podman', { ...judging, every: LIMITS.systemMs }, () => own.uncordonIfRepaired());
  return {
    wire: wireHandlers(['turn.package-update', 'turn.package-update.after'], (_, args) =>
      takeTurn(platform, own, args),
    ),
    ready: () => own.resume(),
    provides: own,
    touches: {
      'autoupdate.run-app': async ({ name }) => {
        const delegate = (await platform.use('services')).delegations.delegateOf(name);
        const movesHere = delegate !== undefined && delegate !== platform.members.self().aid;
        return movesHere ? [{ kind: 'admin', action: `move the unattended updates of ${name} to this node` }] : [];
      },
    },
    api: {
      'autoupdate.list': () => new Schedules(platform, records).list(),
      'autoupdate.node-schedule': () => new Schedules(platform, records).nodeSchedule(),
      'autoupdate.schedule-app': (input, { principal }) =>
        new Schedules(platform.as(principal), records).ofApp(input, principal),
      'autoupdate.schedule-nodes': (input, { principal }) =>
        new Schedules(platform.as(principal), records).ofNodes(input),
      'autoupdate.run-app': (input, { principal, signal }) => updateApp(platform.as(principal), records, input, signal),
      'autoupdate.run-nodes': async ({ run }, { signal }) => {
        const result = await runNodes(platform, records, run, signal).catch(async (error: unknown) => {
          await notifyOfStop(platform, records);
          throw error;
        });
        const summary = `The nodes' packages were updated. ${result.text}`.slice(0, 1_000);
        await platform.api.call('alerts.notify', { source: 'auto-update', summary, severity: 'warning', key: run });
        return result;
      },
    },
    rpc: {
      'autoupdate.progress': () => own.progress && { ...own.progress, run: own.run },
      'autoupdate.protection': () => planProtection(platform.machine),
      'autoupdate.update-here': ({ run, isUnattended }) => own.request(run, isUnattended),
    },
    problems: () => [
      ...own.problems(),
      ...problemsOfRun(platform),
      ...restartProblems(platform.members.list(), platform.clock.wall()),
    ],
  };
}
