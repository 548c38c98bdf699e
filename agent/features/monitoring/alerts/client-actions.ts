/**
 * The alert actions that the commands and the web page share: reading a rules file, and sending a test notification.
 */
import { isPluginMetric } from '#agent/features/monitoring/metrics/public/catalog.ts';
import type { Api, ApiCaller, CallOptions, OutputOf } from '#agent/platform/contract/contract.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import { formatProblems } from '#core/node/user-files/problem.ts';
import { errors } from './errors.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { AlertSettings } from './records.ts';
import { readRulesFile } from './rules-file.ts';

const POLL_MS = 200;

export type TestResult = OutputOf<Api['alerts.notify']> & OutputOf<Api['alerts.deliveries']>;

export async function settingsIn(api: ApiCaller, path: string, text: string): Promise<AlertSettings> {
  const metrics = text.includes('robonet_plugin') ? await api.call('plugins.metrics', {}) : [];
  const reading = readRulesFile(text, (await api.call('status', {})).nodes, metrics.filter(isPluginMetric));
  if ('problems' in reading) throw new Fault(errors.alertRulesRefused, formatProblems(path, reading.problems));
  return reading.settings;
}

export const TEST_MESSAGE = { source: 'test', summary: 'This is a test notification.', severity: 'critical' } as const;

export async function sendTest(api: ApiCaller, options: CallOptions = {}): Promise<TestResult> {
  return awaitDeliveries(api, await api.call('alerts.notify', TEST_MESSAGE, options), options);
}

export async function awaitDeliveries(
  api: ApiCaller,
  { id, receivers }: OutputOf<Api['alerts.notify']>,
  options: CallOptions = {},
): Promise<TestResult> {
  const deadline = systemClock.mono() + 3 * LIMITS.deliveryTimeoutMs;
  let pending: TestResult['pending'];
  do {
    await systemClock.sleep(POLL_MS, options);
    ({ pending } = await api.call('alerts.deliveries', { id }, options));
  } while (pending.some(({ error }) => error === null) && systemClock.mono() < deadline);
  return { id, receivers, pending };
}
