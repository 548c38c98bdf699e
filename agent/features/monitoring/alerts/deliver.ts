/** Sends one alert to one receiver. Throws unless the receiver accepted it. */
import { leadOf } from './plain-text.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { actingFor } from './authorship.ts';
import type { AlertView } from './contract.ts';
import { deliveryIdOf, httpMessage } from './formats.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { Receiver } from './records.ts';
import { Refusal } from './refusal.ts';
import { sendHttp } from './send-http.ts';

export async function deliver(
  own: Platform,
  receiver: Receiver,
  alert: AlertView,
  reached: readonly string[],
): Promise<void> {
  const platform = actingFor(own, receiver);
  if (receiver.kind === 'command') return runCommand(platform, receiver, alert, deliveryIdOf(alert));
  const secret =
    receiver.secret === undefined
      ? undefined
      : await (await platform.use('secrets')).read(receiver.secret, 'alerts', { allowStale: true });
  const message = { mesh: platform.node.ownStatus().mesh?.name ?? '', alert, token: secret?.trim() };
  if (receiver.kind === 'email')
    return (await import('./send-email.ts')).sendEmail(receiver, message, reached, platform.signal);
  const { url, headers, body } = httpMessage(receiver, message);
  return sendHttp(
    url,
    { method: 'POST', headers, body, signal: platform.signal },
    { isApi: receiver.kind !== 'webhook' },
  );
}

/**
 * Runs a receiver's command as an ordinary sandboxed task, with the alert in `ALERT_*` variables. Throws unless it
 * exits with 0.
 */
async function runCommand(
  { api, members, signal }: Platform,
  receiver: Extract<Receiver, { kind: 'command' }>,
  alert: AlertView,
  deliveryId: string,
): Promise<void> {
  const fields = {
    ID: alert.id,
    DELIVERY_ID: deliveryId,
    RULE: alert.rule,
    STATE: alert.state,
    SEVERITY: alert.severity,
    SUMMARY: alert.summary,
    TEXT: leadOf(alert) ?? alert.summary,
  };
  const { task } = await api.call('run', {
    command: receiver.command,
    environment: Object.fromEntries(
      Object.entries(fields).map(([name, value]) => [`ALERT_${name}`, value.replaceAll('\0', '')]),
    ),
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
  for await (const update of api.stream('tasks.output', { task: task?.id ?? '', live: false }, { signal }))
    last = update.task;
  if (last?.exitCode === 0) return;
  const text = `${last?.reason ?? `exit code ${String(last?.exitCode)}`} (task ${last?.id ?? ''})`;
  throw typeof last?.exitCode === 'number' ? new Refusal(text) : new Error(text);
}
