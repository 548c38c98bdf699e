/** The events that triggers react to. Each source replays what it still has after a given time, so a new coordinator misses none. */
import type { Platform } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Millis } from '#core/time/time.ts';
import type { Trigger } from './public/definition.ts';
import type { RunRecord } from './public/records.ts';

export interface TriggerEvent {
  /** Identifies the event. The id and the time `at` are the same on every node. */
  readonly id: string;
  readonly at: Millis;
  /** The event's details, which expressions can read as `trigger`. */
  readonly details: RunRecord['trigger'];
}

const MEMBERS_POLL_MS = 1_000;

/**
 * Yields the events that a trigger reacts to, from `since` on. May yield an event more than once, and earlier events
 * too.
 */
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
