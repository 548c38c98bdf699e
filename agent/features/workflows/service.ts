/** The workflows feature inside the running agent. */
import { join } from 'node:path';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Schedules } from './schedules.ts';

export function start(platform: Platform): Service<'workflows'> {
  const schedules = open(platform);
  return {
    api: {
      'schedule-draft': ({ steps }) => schedules.draft(steps),
      'schedule-add': ({ sentence, steps }) => schedules.add(sentence, steps),
      schedules: () => schedules.list(),
      schedule: ({ schedule }) => schedules.show(schedule),
      'schedule-run': ({ schedule }) => schedules.runNow(schedule),
      'schedule-dismiss': ({ schedule }) => schedules.dismiss(schedule),
      'schedule-remove': ({ schedule }) => schedules.remove(schedule),
    },
    problems: () =>
      schedules.list().flatMap(({ id, sentence, told }) =>
        told === null
          ? []
          : [
              {
                code: 'SCHEDULE_TELLS',
                severity: 'warning',
                text: `"${sentence}": ${told.text}`,
                next: `\`robonet schedule show ${id.slice(0, 8)}\` has all of it; \`robonet schedule dismiss ${id.slice(0, 8)}\` when you have seen to it.`,
              },
            ],
      ),
    stop: () => schedules.stop(),
  };
}

function open({ node, api, clock, stateDirectory, log }: Platform): Schedules {
  try {
    const schedules = new Schedules({
      mesh: node,
      ways: { ask: (request) => api.call('ask', request), act: (request) => api.call('act', request), request: (id) => node.highRiskRequest(id) },
      clock,
      path: join(stateDirectory, 'schedules'),
      log,
    });
    schedules.start();
    return schedules;
  } catch (error) {
    node.record({ code: 'SCHEDULES_DAMAGED', severity: 'critical', text: `schedules do not run: ${messageOf(error)}` });
    throw error;
  }
}
