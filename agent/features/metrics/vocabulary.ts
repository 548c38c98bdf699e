/** Sentences about the metrics history. */
import { intent, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { HOUR } from '#core/time/time.ts';
import { formatValue, METRIC_NAMES, METRICS } from './catalog.ts';

export const vocabulary: Vocabulary = {
  intents: [
    intent({
      method: 'metrics.history',
      phrases: ['metrics (of|for|on) {node}', 'metrics (of|for|on) {node} (for|over|in) [last] {since}'],
      slots: { node: 'node', since: 'duration' },
      input: ({ node, since = HOUR }) => ({ node, sinceMs: since }),
      answer: ({ name, series }) => {
        const rows = METRIC_NAMES.filter((metric) => metric in series).map((metric) => {
          const known = series[metric]?.filter((value) => value !== null) ?? [];
          return { metric: METRICS[metric].title, last: formatValue(metric, known.at(-1)), peak: formatValue(metric, Math.max(...known)) };
        });
        const peaks = rows
          .filter(({ metric }) => metric === METRICS.cpu.title || metric === METRICS.memory.title)
          .map(({ metric, peak }) => `${metric} peaked at ${peak}`);
        return { text: rows.length === 0 ? `There are no metrics of ${name}.` : `On ${name}: ${peaks.join(', ')}.`, rows };
      },
    }),
  ],
};
