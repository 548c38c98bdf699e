/** Sends one alert to one receiver. Throws unless the receiver accepted it. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Platform } from '#agent/platform/feature.ts';
import { actingFor } from './authorship.ts';
import type { AlertView } from './contract.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { Receiver } from './records.ts';

const NTFY_PRIORITY = { notice: '3', warning: '4', critical: '5' } as const;
const NTFY_TAG = { firing: 'warning', resolved: 'white_check_mark', notification: 'bell' } as const;

export async function deliver(own: Platform, receiver: Receiver, alert: AlertView): Promise<void> {
  const platform = actingFor(own, receiver);
  const deliveryId = `${alert.id}-${String(alert.sequence)}`;
  if (receiver.kind === 'command') return runCommand(platform, receiver, alert, deliveryId);
  const mesh = platform.node.status().mesh?.name ?? '';
  const url = new URL(receiver.url);
  const headers: Record<string, string> = { 'Idempotency-Key': deliveryId, 'User-Agent': 'robonet' };
  if (receiver.secret !== undefined) {
    const token = await (await platform.use('secrets')).read(receiver.secret, 'alerts', { allowStale: true });
    headers['Authorization'] = `Bearer ${token.trim()}`;
  }
  const title = `${mesh}: ${alert.rule}${alert.state === 'notification' ? '' : ` ${alert.state}`}`;
  if (receiver.kind === 'webhook') {
    const body = JSON.stringify({ deliveryId, mesh, ...alert, text: `${title}. ${alert.summary}` });
    return post(url, { ...headers, 'Content-Type': 'application/json' }, body, platform.signal);
  }
  // Query parameters, unlike headers, can hold any text.
  url.searchParams.set('title', title);
  url.searchParams.set('priority', alert.state === 'resolved' ? '3' : NTFY_PRIORITY[alert.severity]);
  url.searchParams.set('tags', `${NTFY_TAG[alert.state]},${deliveryId}`);
  return post(url, { ...headers, 'Content-Type': 'text/plain; charset=utf-8' }, alert.summary, platform.signal);
}

/** Uses node:http because fetch would stay in the agent's memory. Redirects are not followed. */
async function post(url: URL, headers: Record<string, string>, body: string, stopping: AbortSignal): Promise<void> {
  const { request } = url.protocol === 'https:' ? await import('node:https') : await import('node:http');
  const timeout = AbortSignal.timeout(LIMITS.deliveryTimeoutMs);
  const sent = request(url, { method: 'POST', headers, agent: false, signal: AbortSignal.any([stopping, timeout]) }).end(body);
  try {
    const [{ statusCode = 0, statusMessage = '' }] = (await once(sent, 'response')) as [IncomingMessage];
    if (statusCode < 200 || statusCode > 299) throw new Error(`HTTP ${String(statusCode)} ${statusMessage}`);
  } catch (error) {
    // A name with several addresses fails with an AggregateError that has no message.
    const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
    throw timeout.aborted ? new Error('no answer in time') : cause;
  } finally {
    sent.on('error', () => undefined).destroy();
  }
}

/** The command is an ordinary sandboxed task. */
async function runCommand(
  { api, members, signal }: Platform,
  receiver: Extract<Receiver, { kind: 'command' }>,
  alert: AlertView,
  deliveryId: string,
): Promise<void> {
  const fields = { ID: alert.id, DELIVERY_ID: deliveryId, RULE: alert.rule, STATE: alert.state, SEVERITY: alert.severity, SUMMARY: alert.summary };
  const { task } = await api.call('run', {
    command: receiver.command,
    environment: Object.fromEntries(Object.entries(fields).map(([name, value]) => [`ALERT_${name}`, value.replaceAll('\0', '')])),
    on: receiver.on ?? members.self().aid,
    needs: '',
    prefers: '',
    timeoutMs: LIMITS.deliveryTimeoutMs,
    memoryBytes: null,
    input: false,
    owner: 'alerts',
    priority: 'urgent',
    repeatable: false,
    dryRun: false,
  });
  let last = task;
  for await (const update of api.stream('tasks.output', { task: task?.id ?? '', live: false }, { signal })) last = update.task;
  if (last?.exitCode !== 0) throw new Error(`${last?.reason ?? `exit code ${String(last?.exitCode)}`} (task ${last?.id ?? ''})`);
}
