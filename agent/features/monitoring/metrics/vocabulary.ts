/** Sentences about the metrics history. */
import { isWithin, listOf, momentWords } from '#agent/platform/contract/answers.ts';
import {
  type Answer,
  type AnswerContext,
  commandFrame,
  frame,
  type TimeRange,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { isFault } from '#core/errors/fault.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { formatValue, METRIC_NAMES, type MetricName, METRICS } from './public/catalog.ts';
import type { History } from './contract.ts';

const MEASURES = {
  cpu: 'cpu, processor, busy, busiest, busier, idle, working hard, hardest',
  load: 'load, loaded, overloaded',
  memory: 'memory, ram, mem',
  disk: 'disk, disc, drive, space, full, fuller, fullest, storage, sd card, fill up, filling',
  temperature:
    'temperature, temp, hot, hotter, hottest, warm, warmer, warmest, heat, thermal, cool, cooler, coolest, cold, overheat, degrees',
  network_in: 'network, traffic, bandwidth, throughput',
  power: 'power, watts, energy, electricity',
  under_voltage: 'under-voltage, undervoltage, voltage',
} satisfies Partial<Record<MetricName, string>>;
const CHART = 'metrics, graph, chart, plot, trend, stats, statistics, over time, peak, historical, curve';
const ALSO = `${CHART}, history, use, usage, used, using, high, low, average, mean, spike, go, went, reach, run, ran, change, grow, grown, too, when, level, doing, draw, pi,
  free, left, available, utilization, utilisation, consumption, consumed, typical, climb, rise, rising, increase, grew, growth, creep, up, down, out, develop, evolve, vary, fast, been like,
  getting, become, percent, hit, under, heavy, pressure, reading, data, figure, number, time, stay, normal, ok, ever, record, much, lot, jump, drop, fall,
        shrink, gone up, gone down, gotten, behave, like, stable, steady, problem, issue, throughout, overall, point, value, what time, short,
        run out, running out, nearly, almost, hard, work, handle, move, push, transfer, send, receive, serve, usually, typically`;
/** The phrases that name the Prometheus endpoint. "Prometheus" alone is not among them, because it may be a service. */
const ENDPOINT =
  'prometheus endpoint, prometheus exporter, prometheus export, prometheus metrics, metrics endpoint, scrape endpoint';
const lastHour = { type: 'range', fallback: 'in the last hour' } as const;
const extreme = {
  type: {
    choices: {
      high: 'highest, max, maximum, most, worst, top, biggest, largest, higher',
      low: 'lowest, min, minimum, least, lower',
    },
  },
} as const;
const measures = { type: { choices: MEASURES } } as const;

interface Asked {
  readonly nodes: readonly string[] | undefined;
  readonly measures: readonly string[] | undefined;
  readonly range: TimeRange;
  readonly extreme: readonly string[] | undefined;
}

function inputOf({ nodes, range }: Asked, now: number): { node: string | undefined; sinceMs: number } {
  return { node: nodes?.[0], sinceMs: Math.min(30 * DAY, Math.max(MINUTE, now - range.from)) };
}

/**
 * Answers a question about the metrics history with each metric's peak, low and average. A question that names no node
 * is about all nodes.
 */
async function answerOf(first: History, asked: Asked, { api, members }: AnswerContext): Promise<Answer> {
  const { nodes = members, measures = ['cpu', 'memory', 'disk', 'temperature'], range, extreme } = asked;
  const { sinceMs } = inputOf(asked, (first.times.at(-1) ?? range.from) + first.stepMs);
  const load = async (node: string): Promise<History | undefined> => {
    try {
      return node === first.name ? first : await api.call('metrics.history', { node, sinceMs });
    } catch (error) {
      if (isFault(error)) return undefined;
      throw error;
    }
  };
  const histories = await Promise.all(nodes.map(load));
  const metrics = METRIC_NAMES.filter((metric) => measures.includes(metric === 'network_out' ? 'network_in' : metric));
  const summaries = metrics.map((metric) => {
    const { title } = METRICS[metric];
    const known = histories.flatMap((history) => {
      const samples = (history?.series[metric] ?? []).flatMap((value, index) => {
        const at = history?.times[index] ?? 0;
        return value !== null && isWithin(at, range) ? [{ value, at }] : [];
      });
      const peak = samples.toSorted((a, b) => b.value - a.value)[0];
      const values = samples.map(({ value }) => value);
      return history === undefined || peak === undefined ? [] : [{ node: history.name, peak, values }];
    });
    const rows = known
      .toSorted((a, b) => b.peak.value - a.peak.value)
      .map(({ node, peak, values }) => ({
        node,
        metric: title,
        lowest: formatValue(metric, Math.min(...values)),
        average: formatValue(metric, values.reduce((sum, value) => sum + value, 0) / values.length),
        peak: formatValue(metric, peak.value),
        'peak at': momentWords(peak.at),
      }));
    const [top] = rows;
    const missing = nodes.filter((node) => !known.some((one) => one.node === node));
    const [bottom] = known
      .map(({ node, values }) => ({ node, value: Math.min(...values) }))
      .sort((a, b) => a.value - b.value);
    const ends =
      top === undefined || bottom === undefined
        ? []
        : [
            `peaked at ${top.peak} on ${top.node} (${top['peak at']}; average ${top.average})`,
            `was lowest at ${formatValue(metric, bottom.value)} on ${bottom.node}`,
          ];
    const course =
      known.length === 1
        ? known.map(
            ({ values }) =>
              `went from ${formatValue(metric, values[0] ?? 0)} to ${formatValue(metric, values.at(-1) ?? 0)}`,
          )
        : [];
    const clauses = [
      ...(extreme?.[0] === 'low' ? ends.toReversed() : ends),
      ...course,
      ...(missing.length === 0 ? [] : [`is unknown for ${listOf(missing)}`]),
    ];
    return { text: `${title} ${range.text} ${listOf(clauses)}.`, rows };
  });
  const isPartial = histories.some((history) =>
    history?.gaps.some(({ from, to }) => from < (range.to ?? Infinity) && (to ?? Infinity) > range.from),
  );
  const notes = [
    ...(isPartial ? ['Part of that time has no samples.'] : []),
    ...(sinceMs >= 30 * DAY ? ['Only 30 days are kept.'] : []),
  ];
  return {
    text: [...summaries.map(({ text }) => text), ...notes].join(' '),
    rows: summaries.flatMap(({ rows }) => rows),
  };
}

export const vocabulary: Vocabulary = {
  topic: 'metrics',
  frames: [
    frame({
      method: 'metrics.history',
      commands: ['metrics'],
      examples: [
        '{measures} [of {nodes}] {range}',
        'how (hot|busy|full) (did [the] {nodes} get|was [the] {nodes}) {range}',
        'what was the {measures} (of|on) [the] {nodes} {range}',
      ],
      also: ALSO,
      slots: {
        nodes: { type: 'nodes' },
        measures: { ...measures, isRequired: true },
        range: { type: 'range', isRequired: true },
        extreme,
      },
      input: inputOf,
      answer: answerOf,
    }),
    frame({
      method: 'metrics.history',
      commands: ['metrics'],
      examples: ['[{measures}] metrics [of {nodes}] {range}'],
      nouns: [`${CHART}, been getting, been growing, been rising, been climbing, been filling`],
      also: ALSO,
      slots: { nodes: { type: 'nodes' }, measures, range: lastHour, extreme },
      input: inputOf,
      answer: answerOf,
    }),
    frame({
      method: 'metrics.history',
      commands: ['metrics'],
      examples: ['{measures} history [of {nodes}] {range}', '[show] [the] {measures} history (of|for) [the] {nodes}'],
      nouns: ['history'],
      also: ALSO,
      slots: { nodes: { type: 'nodes' }, measures: { ...measures, isRequired: true }, range: lastHour, extreme },
      input: inputOf,
      answer: answerOf,
    }),
    frame({
      method: 'metrics.cost',
      commands: ['top'],
      examples: ['[show] [the] agent overhead'],
      nouns: ['agent, robonet', 'overhead, cost, footprint, use, using, usage'],
      also: 'itself, cpu, memory, ram, resource, own',
      answer: ({ nodes }) => {
        const rows = nodes.map(({ name, cost }) => ({
          node: name,
          memory: cost === null ? 'unknown' : formatBytes(cost.memoryBytes),
          cpu: cost === null ? 'unknown' : formatValue('cpu', cost.cpuPercent),
        }));
        return {
          text: `The agent uses ${listOf(
            rows.map(({ node, memory, cpu }) => `${memory} and ${cpu} CPU on ${node}`),
            4,
          )}.`,
          rows,
        };
      },
    }),
    frame({
      method: 'metrics.endpoint',
      commands: ['prometheus status'],
      examples: ['status of the prometheus endpoint'],
      nouns: [`${ENDPOINT}, exported to prometheus, prometheus scrape`],
      also: 'status, enabled, disabled, turned on, switched on, off, open, active, running, listening, up, working, url, address, port, metrics, config, configuration',
      // The token stays out of an answer, which may be read aloud.
      answer: ({ enabled, urls, error }, _, { self }) => ({
        text: `The Prometheus endpoint of ${self} ${enabled ? (error === null ? `is at ${listOf(urls)}; \`robonet prometheus status\` prints its scrape configuration` : `is not listening: ${error}`) : 'is off'}.`,
      }),
    }),
    commandFrame({
      method: 'metrics.serve',
      commands: ['prometheus enable'],
      examples: ['turn on the prometheus endpoint'],
      verbs: 'turn on, switch on, enable, activate, start, expose',
      nouns: [ENDPOINT],
      command: () => ['prometheus', 'enable'],
    }),
    commandFrame({
      method: 'metrics.serve',
      commands: ['prometheus disable'],
      examples: ['turn off the prometheus endpoint'],
      verbs: 'turn off, switch off, disable, deactivate, stop, close',
      nouns: [ENDPOINT],
      command: () => ['prometheus', 'disable'],
    }),
  ],
};
