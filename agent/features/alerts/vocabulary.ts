/** Sentences about alerts. */
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { HOUR } from '#core/time/time.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'alerts.list',
      phrases: ['alerts', '(firing|active) alerts'],
      input: () => ({}),
      answer: ({ alerts }) => ({
        text: alerts.length === 0 ? 'No alerts are firing.' : `${alerts.map(({ summary }) => summary).join('. ')}.`,
        rows: alerts.map(({ id, rule, severity, summary }) => ({ id, rule, severity, summary })),
      }),
    }),
    intent({
      method: 'alerts.acknowledge',
      phrases: ['(acknowledge|ack) alert {alert}'],
      slots: { alert: 'word' },
      input: ({ alert = '' }) => ({ alert }),
      answer: ({ summary }) => ({ text: `Acknowledged: ${summary}.` }),
    }),
    intent({
      method: 'alerts.silence',
      phrases: ['silence alerts for {time}', 'silence alerts on {node} for {time}'],
      slots: { node: 'node', time: 'duration' },
      input: ({ node, time = HOUR }) => ({ node, forMs: time }),
      answer: ({ node }) => ({ text: `Alerts on ${node ?? 'all nodes'} are silenced.` }),
    }),
  ],
};
