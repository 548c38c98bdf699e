import { expect } from 'vitest';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { parseLines } from './documents.ts';
import type { Lan } from './lan.ts';

const EVENT_LOGS = ['/var/lib/robonet/events.1.jsonl', '/var/lib/robonet/events.jsonl'];

/** Fails if Sentinel on any running host has quarantined a member, or would have but for a safeguard. Agents need not be running. */
export async function expectNobodyQuarantined({ lab }: Pick<Lan, 'lab'>): Promise<void> {
  const logs = lab.hosts
    .filter(({ isOn }) => isOn)
    .flatMap((host) => EVENT_LOGS.filter((path) => host.has(path)).map((path) => ({ host, path })));
  expect(logs.length, 'event logs on running hosts').toBeGreaterThan(0);
  for (const { host, path } of logs) {
    const lines = (await host.readFile(path))
      .split('\n')
      .filter((line) => /"SENTINEL_(?:QUARANTINE|DISCONNECT|WITHHELD)"/.test(line));
    expect(parseLines<EventRecord>(lines.join('\n')).map(({ text }) => `${host.name}: ${text}`)).toEqual([]);
  }
}
