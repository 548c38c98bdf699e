/** The clocks on the web page. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Panel } from '#agent/platform/contract/panel.ts';
import { sourceText } from './describe.ts';
import { timeSetting } from './kind.ts';
import { doneText, planTime } from './plan.ts';

export const panels: readonly Panel[] = [
  {
    id: 'time',
    title: 'Time',
    async load({ api, timeZone }) {
      // A word such as "today" would depend on the clock in question.
      const format = { dateStyle: 'medium', timeStyle: 'short', hourCycle: 'h23', timeZone } as const;
      const rows = (await api.call('time.list', {})).map(({ node, clock, error }) => ({
        cells:
          clock === null
            ? [node, `It ${error ?? ''}.`, null]
            : [node, new Date(clock.wall).toLocaleString('en', format), sourceText(clock)],
      }));
      return [
        { kind: 'toolbar', actions: [setTimeAction(api)] },
        { kind: 'table', title: 'Clocks', columns: ['Node', 'Time', 'Set by'], rows, empty: 'No node has answered.' },
      ];
    },
  },
];

function setTimeAction(api: ApiCaller): Action {
  return {
    label: 'Set the time from this device',
    submit: 'Set the time',
    method: 'time.set',
    input: {},
    fields: [{ name: 'time', label: 'The time on this device', kind: 'clock' }],
    async preview({ time }) {
      const { steps, skipped } = await planTime(api, Number(time));
      return { steps: steps.map((step) => `This will ${step}.`), warnings: skipped };
    },
    async run({ api: own, values: { time }, operate }) {
      const plan = await planTime(own, Number(time));
      const result = await operate(timeSetting, plan.input);
      return { message: [doneText(plan, result), ...plan.skipped].join(' ') };
    },
  };
}
