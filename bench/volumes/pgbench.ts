/** Inside the lab: `pgbench.ts ROUNDS SECONDS`. PostgreSQL on a plain folder and on a volume with one standby, in turns. */
import { POSTGRES } from './database.ts';
import type { PgbenchFigures } from './figures.ts';
import { say, Stage } from './stage.ts';

const [rounds = '1', seconds = '10'] = process.argv.slice(2);

await Stage.run(['a', 'b', 'c'], 'machine', async (stage): Promise<PgbenchFigures> => {
  await stage.pushPostgres();
  await Promise.all([
    stage.startDatabase('plain', POSTGRES, ['a']),
    stage.startDatabase('replicated', POSTGRES, ['b', 'c']),
  ]);
  const pgbench = async (service: string, ...words: readonly string[]): Promise<number> => {
    const output = await (
      await stage.holderOf(service)
    ).check(['podman', 'exec', '--user=postgres', `robonet-${service}.main`, 'pgbench', ...words]);
    await stage.replicated('replicated');
    return Number(/^tps = ([\d.]+)/m.exec(output)?.[1]);
  };
  const figures = { plain: [] as number[], replicated: [] as number[] };
  await Promise.all(Object.keys(figures).map((service) => pgbench(service, '--initialize', '--scale=4')));
  for (let round = 0; round < Number(rounds); round += 1) {
    for (const [service, rates] of Object.entries(figures))
      rates.push(await pgbench(service, '--client=4', `--time=${seconds}`));
    say(JSON.stringify(figures));
  }
  return figures;
});
