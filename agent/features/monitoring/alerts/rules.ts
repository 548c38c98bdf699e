/** The default rules, and how long each rule's condition has held. Pure. */
import {
  describeMetric,
  formatValue,
  isPluginMetric,
  isSeriesOf,
  METRIC_NAMES,
  type MetricName,
  type Parts,
  type Reading,
  type SeriesName,
} from '#agent/features/monitoring/metrics/public/catalog.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { AlertSettings, Breach, Rule } from './records.ts';

const above = (metric: MetricName, threshold: number): Rule['when'] => ({ metric, operator: '>', threshold });

/** The name of the default rule that expands to one rule for each code of a critical problem, named after that code. */
export const CRITICAL_PROBLEM = 'critical-problem';
/** The problem codes that the `critical-problem` rule skips, because other rules alert about them. */
export const COVERED_CODES = ['ALERT_FIRING', 'ISOLATED', 'QUORUM_UNREACHABLE', 'QUORUM_STALLED', 'REPAIR_OFFERED'];

export const DEFAULT_RULES: readonly Rule[] = [
  { name: 'node-down', forMs: MINUTE, severity: 'critical', summary: 'Node down' },
  {
    name: 'quorum-at-risk',
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: 'One more failed voter makes the mesh read-only; offline',
  },
  {
    name: 'quorum-lost',
    forMs: 15 * SECOND,
    severity: 'critical',
    summary: 'The mesh has lost its quorum and is read-only; unreachable',
  },
  {
    name: 'disk-filling',
    when: above('disk', 90),
    forMs: 5 * MINUTE,
    keepMs: 5 * MINUTE,
    severity: 'warning',
    summary: 'Disk nearly full',
  },
  {
    name: 'heat',
    when: above('overheating', 0),
    forMs: 2 * MINUTE,
    keepMs: 2 * MINUTE,
    severity: 'warning',
    summary: 'Overheating',
  },
  {
    name: 'under-voltage',
    when: above('under_voltage', 0),
    forMs: 0,
    keepMs: 10 * MINUTE,
    severity: 'warning',
    summary: 'Supply voltage too low',
  },
  {
    name: 'failed-service',
    when: above('failed_services', 0),
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: 'Failed service',
  },
  { name: CRITICAL_PROBLEM, forMs: 15 * SECOND, severity: 'critical' },
];

export const NO_SETTINGS: AlertSettings = {
  rules: [],
  disabled: [],
  receivers: [],
  repeatMs: LIMITS.repeatMs,
  source: '',
};

/**
 * Returns the rules in effect: the default and custom rules that are not disabled. A custom rule replaces the default
 * of the same name.
 */
export function rulesOf({ rules, disabled }: AlertSettings): readonly Rule[] {
  return [...DEFAULT_RULES.filter(({ name }) => !rules.some((custom) => custom.name === name)), ...rules].filter(
    ({ name }) => !disabled.includes(name),
  );
}

/** `rulesOf`, with `critical-problem` replaced by a rule for each of these codes that no custom rule covers. */
export function expandedRules(settings: AlertSettings, codes: readonly string[]): readonly Rule[] {
  const rules = rulesOf(settings);
  return rules.flatMap((rule) => {
    if (rule.name !== CRITICAL_PROBLEM) return [rule];
    return [...new Set(codes)].flatMap((problem) => {
      const words = problem.toLowerCase().replaceAll('_', '-');
      const name = rules.some((other) => other.name === words) ? `problem-${words}`.slice(0, 64) : words;
      const isCovered = COVERED_CODES.includes(problem) || settings.rules.some((custom) => custom.problem === problem);
      return isCovered ? [] : [{ ...rule, name, problem, summary: rule.summary ?? 'Critical problem' }];
    });
  });
}

const metricOf = ({ when }: Rule): SeriesName | undefined =>
  when !== undefined && isPluginMetric(when.metric) ? when.metric : METRIC_NAMES.find((name) => name === when?.metric);

export function conditionText(rule: Rule): string {
  if (rule.problem !== undefined) return `problem ${rule.problem}`;
  const metric = metricOf(rule);
  if (rule.when === undefined || metric === undefined) return 'built in';
  const { operator, threshold } = rule.when;
  return `${metric} ${operator} ${describeMetric(metric).unit.startsWith('bytes') ? formatValue(metric, threshold) : String(threshold)}`;
}

function holds({ operator, threshold }: NonNullable<Rule['when']>, value: number): boolean {
  const results = {
    '>': value > threshold,
    '>=': value >= threshold,
    '<': value < threshold,
    '<=': value <= threshold,
    '=': value === threshold,
    '!=': value !== threshold,
  };
  return results[operator];
}

/** Tracks how long the condition of each metric rule has held, through the samples of one node. */
export class ThresholdTracker {
  #held = new Map<
    string,
    {
      readonly since: number;
      readonly last: number;
      readonly detail: string;
      readonly sinceBySubject: ReadonlyMap<string, number>;
    }
  >();
  #previousAt = 0;

  update(
    rules: readonly Rule[],
    { at, values }: Reading,
    details: Readonly<Partial<Record<MetricName, string>>>,
    parts: Parts = {},
  ): readonly Breach[] {
    // Time without samples, as in a suspend or a clock step, does not count.
    const before = at > this.#previousAt && at - this.#previousAt <= LIMITS.reportValidMs ? this.#held : undefined;
    this.#held = new Map();
    this.#previousAt = at;
    return rules.flatMap((rule) => {
      const metric = metricOf(rule);
      if (metric === undefined || rule.when === undefined) return [];
      const key = `${rule.name} ${conditionText(rule)}`;
      const { when } = rule;
      // A plugin's query can have several rows, and the rule holds if any row meets the condition.
      const [series = '', value] =
        Object.entries(values).find(([name, each]) => isSeriesOf(name, metric) && holds(when, each)) ?? [];
      let held = before?.get(key);
      if (value !== undefined) {
        const shown =
          describeMetric(metric).unit === 'flag' || metric === 'failed_services' ? '' : formatValue(metric, value);
        const affected = ((isPluginMetric(metric) ? undefined : parts[metric]) ?? [])
          .filter((part) => holds(when, part.value))
          .slice(0, LIMITS.subjectsMax);
        const detail =
          shown !== '' && affected.length > 0
            ? affected.map((part) => `${formatValue(metric, part.value)} ${part.name}`).join(', ')
            : `${shown} ${(isPluginMetric(metric) ? series.slice(metric.length + 1) : details[metric]) ?? ''}`;
        const earlier = held?.sinceBySubject;
        const sinceBySubject = new Map(affected.map(({ name }) => [name, earlier?.get(name) ?? at]));
        held = { since: held?.since ?? at, last: at, detail: detail.trim().slice(0, 200), sinceBySubject };
      } else if (held === undefined || held.last - held.since < rule.forMs || at - held.last > (rule.keepMs ?? 0))
        return [];
      this.#held.set(key, held);
      const { since, last, sinceBySubject } = held;
      const subjects = [...sinceBySubject].flatMap(([name, from]) =>
        last - from >= rule.forMs ? [name.slice(-200)] : [],
      );
      const namesServices = metric === 'failed_services' && subjects.length > 0;
      const detail = namesServices ? subjects.join(', ').slice(0, 200) : held.detail;
      return [{ rule: rule.name, forMs: at - since, detail, ...(subjects.length > 0 && { subjects }) }];
    });
  }
}

/** The nodes for which each built-in rule holds. A machine that sleeps or was drained is expected to be off. */
export function membershipConditions(
  nodes: readonly NodeView[],
  margin: number,
  hasLeader: boolean,
): ReadonlyMap<string, readonly NodeView[]> {
  const offline = nodes.filter(({ self, liveness }) => !self && liveness !== 'up' && liveness !== 'left');
  const unexpected = offline.filter(
    ({ capabilities }) => capabilities?.sleeps !== true && capabilities?.drain !== 'done',
  );
  const missingVoters = offline.filter(({ voter }) => voter);
  return new Map([
    ['node-down', unexpected],
    ['quorum-at-risk', margin <= 0 ? unexpected.filter(({ voter }) => voter) : []],
    ['quorum-lost', hasLeader ? [] : missingVoters.length > 0 ? missingVoters : nodes.filter(({ voter }) => voter)],
  ]);
}
