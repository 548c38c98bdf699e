/** `run --all` on five nodes beside ssh over kept connections, with the steps that its time consists of. Runs inside the lab: `run-all.ts ROUNDS`. */
import { Lab } from '#test/lan/lab/lab.ts';
import { provisionProgram, robonetProgram } from '#test/lan/stage/programs.ts';
import { median } from '../statistics.ts';

const WARM_UP_ROUNDS = 2;
const SSH = 'ssh -q -o BatchMode=yes -o ControlMaster=auto -o ControlPath=/run/ssh-%C -o ControlPersist=600';

const lab = await Lab.up((text) => void process.stderr.write(`${text}\n`));
try {
  const laptop = await lab.addHost({
    name: 'laptop',
    ownsKey: true,
    programs: { robonet: robonetProgram(), provision: provisionProgram() },
  });
  const member = await lab.addHost({ name: 'a' });
  const logins = [member, ...(await lab.addHosts(['b', 'c', 'd', 'e'].map((name) => ({ name }))))].map(
    ({ address }) => `admin@${address}`,
  );
  await laptop.check(['provision', '--found', 'home', ...logins, '--accept-new', '--yes'], { timeoutMs: 180_000 });
  const ways = [
    {
      how: 'ssh over kept connections',
      host: laptop,
      line: `printf '%s\\n' ${logins.join(' ')} | xargs -P5 -I{} ${SSH} {} true`,
    },
    { how: 'robonet run --all, on a member', host: member, line: 'robonet run --all -- true' },
    { how: 'robonet run --all, from a laptop', host: laptop, line: 'robonet run --all -- true' },
    { how: 'no tasks (--dry-run), on a member', host: member, line: 'robonet run --all --dry-run -- true' },
    { how: 'no tasks (--dry-run), from a laptop', host: laptop, line: 'robonet run --all --dry-run -- true' },
  ].map((way) => ({ ...way, times: [] as number[] }));
  for (let round = -WARM_UP_ROUNDS; round < Number(process.argv[2]); round += 1)
    for (const { host, line, times } of ways) {
      const elapsed = await host.check([
        'sh',
        '-ec',
        `exec </dev/null; start=$(date +%s%N); ${line} >/dev/null; echo $(($(date +%s%N) - start))`,
      ]);
      if (round >= 0) times.push(Number(elapsed) / 1e6);
    }
  process.stdout.write(`${JSON.stringify(ways.map(({ how, times }) => ({ how, ms: Math.round(median(times)) })))}\n`);
} finally {
  await lab.down();
}
