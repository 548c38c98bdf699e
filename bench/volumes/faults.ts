/**
 * Inside the lab: `faults.ts ROUNDS KIND…`. SQLite runs on two invited nodes and PostgreSQL on two voters. In each round both holders
 * meet a fault, the standbys take over, and the former holders return.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { VOLUME_LIMITS } from '#agent/features/volumes/limits.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { Client, type Engine, POSTGRES, query, SQLITE } from './database.ts';
import type { FaultKind, FaultOutcome } from './figures.ts';
import { Stage } from './stage.ts';

const [rounds, ...kinds] = process.argv.slice(2) as [string, ...FaultKind[]];

await Stage.run(['a', 'b', 'c', 'd'], 'memory', async (stage) => {
  await Promise.all([
    stage.startDatabase('lite', SQLITE, ['a', 'b']),
    stage.pushPostgres(['c', 'd']).then(() => stage.startDatabase('pg', POSTGRES, ['c', 'd'])),
  ]);
  return (await Promise.all([measure(stage, 'lite', SQLITE, ['a', 'b']), measure(stage, 'pg', POSTGRES, ['c', 'd'])])).flat();
});

/** Returns what ends the fault. */
async function inject({ lab }: Stage, kind: FaultKind, host: Host): Promise<() => Promise<unknown>> {
  if (kind === 'power cut') return host.powerCut().then(() => () => host.powerOn());
  if (kind === 'partition') {
    const others = lab.hosts.filter((other) => other !== host);
    const fault = await lab.split([host], others);
    return () => fault.heal();
  }
  await host.check(['systemctl', 'kill', '--signal=STOP', 'robonet']);
  return () => host.run(['systemctl', 'kill', '--signal=CONT', 'robonet']);
}

async function measure(stage: Stage, service: string, engine: Engine, names: readonly string[]): Promise<FaultOutcome[]> {
  const client = new Client(names.map((name) => stage.host(name)));
  const outcomes: FaultOutcome[] = [];
  const lostEarlier = new Set<number>();
  try {
    for (let round = 0; round < Number(rounds); round += 1) {
      const kind = kinds[round % kinds.length] ?? 'power cut';
      // A fault soon after a standby's return takes the slower path. Timed runs measure the usual one.
      await sleep((kinds.length === 1 && round > 0 ? VOLUME_LIMITS.steadyMs : 0) + VOLUME_LIMITS.roundMs * (1 + Math.random()));
      const holder = await stage.holderOf(service);
      const faultAt = performance.now();
      const heal = await inject(stage, kind, holder);
      const first = await stage.until(`${service} answers elsewhere`, () =>
        client.commits.find(({ host, acknowledgedAt }) => host !== holder && acknowledgedAt > faultAt),
      );
      await heal();
      await stage.replicated(service);

      const commits = client.commits.filter(({ id }) => !lostEarlier.has(id));
      const rows = new Set((await query(first.host, 'select id from commits;')).map(Number));
      const isIntact = (await query(first.host, engine.check).catch(() => [])).join() === 'ok';
      const own = commits.filter(({ host }) => host === holder);
      const lost = commits.filter(({ id }) => !rows.has(id));
      for (const { id } of lost) lostEarlier.add(id);
      const [view] = await stage.api.call('volumes.list', { volume: service });
      const outcome = {
        engine: engine.name,
        kind,
        downMs: first.acknowledgedAt - faultAt,
        lostMs: lost.length === 0 ? 0 : (lost.at(-1)?.acknowledgedAt ?? 0) - (lost[0]?.sentAt ?? 0),
        statedMs: view?.loss?.maxMs ?? 0,
        // Only the former holder's last commits may be missing.
        isCorrupt: !isIntact || lost.some((commit, index) => commit !== own.at(index - lost.length)),
        hadTwoWriters: own.some(({ sentAt }) => sentAt > first.acknowledgedAt),
        startedEmpty: !rows.has(0),
      };
      outcomes.push(outcome);
      process.stderr.write(`volumes: ${JSON.stringify(outcome)}\n`);
    }
  } finally {
    await client.stop();
  }
  return outcomes;
}
