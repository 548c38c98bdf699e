/** The events that triggers react to. Each source replays what it still has after a given time, so a new coordinator misses none. */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Millis } from '#core/time/time.ts';
import type { Trigger } from './public/definition.ts';
import type { RunRecord } from './public/records.ts';

export interface TriggerEvent {
  /** The same on every node, as is `at`. */
  readonly id: string;
  readonly at: Millis;
  /** Becomes `trigger` in expressions. */
  readonly details: RunRecord['trigger'];
}

const MEMBERS_POLL_MS = 1_000;

/** May yield an event more than once, and events before `since`. */
export async function* eventsOf(
  { api, members }: Platform,
  trigger: Trigger,
  since: Millis,
  signal: AbortSignal,
): AsyncGenerator<TriggerEvent> {
  const { file_stored: prefix, alert: wanted } = trigger;
  if (prefix !== undefined) {
    for await (const { name, version, size, storedAt, deleted, conflictOf } of api.stream(
      'objects.watch',
      { prefix, since },
      { signal },
    ))
      if (!deleted && conflictOf === null)
        yield { id: version, at: storedAt, details: { kind: 'file_stored', name, size, version } };
  } else if (wanted !== undefined) {
    const recent = (await api.call('alerts.list', { all: true }, { signal })).alerts;
    for (const source of [recent, api.stream('alerts.watch', {}, { signal })])
      for await (const { id, rule, state, severity, summary, nodes, startedAt } of source)
        if (state !== 'notification' && (wanted === 'any' || wanted === rule))
          yield { id, at: startedAt, details: { kind: 'alert', rule, severity, summary, nodes } };
  } else
    for (;;) {
      // A node counts once it has reported its capabilities, so that steps can be placed on it.
      for (const { aid, name, joinedAt, capabilities } of members.list())
        if (joinedAt !== null && capabilities !== null)
          yield { id: aid.slice(-16), at: joinedAt, details: { kind: 'node_joined', node: name } };
      await systemClock.sleep(MEMBERS_POLL_MS, { signal });
    }
}
