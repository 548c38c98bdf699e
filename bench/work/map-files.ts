/** `map-files.ts TREE FILES MEGABYTES ROUNDS`, in the lab: sends files to three nodes and fetches a copy of each, in turns with `robonet map` and GNU parallel. */
import { median } from '#bench/statistics.ts';
import { Lab } from '#test/lan/lab/lab.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const [, , base = '', files = '200', megabytes = '5', rounds = '3'] = process.argv;
const NAMES = ['a', 'b', 'c'];
/** The timeout of each command: a minute, plus two seconds per file. */
const timeoutMs = 60_000 + 2_000 * Number(files);
const say = (text: string): void =>
  void process.stderr.write(`${(performance.now() / 1_000).toFixed(0).padStart(4)} s  ${text}\n`);
const lab = await Lab.up(say);
try {
  const programs = { robonet: robonetProgram() };
  const [laptop, ...boards] = await Promise.all([
    lab.addHost({ name: 'laptop', maker: 'intel', ownsKey: true, base, programs }),
    ...NAMES.map((name) => lab.addHost({ name, base, programs })),
  ]);
  const shell = (script: string): Promise<string> => laptop.check(['sh', '-ec', `cd /root; ${script}`], { timeoutMs });
  const checksums = (suffix: string): Promise<string> => shell(`cksum in/*.${suffix} | cut -d ' ' -f 1,2`);
  await shell(
    `mkdir in; head -c $((${files} * ${megabytes}000000)) /dev/urandom | split -b ${megabytes}000000 -d -a 5 --additional-suffix .bin - in/; sync in/*`,
  );
  const expected = await checksums('bin');
  say(`made ${files} files`);
  await found(laptop);
  await adopt(laptop, boards);
  await waitForMembers(laptop, ['laptop', ...NAMES]);
  say('the mesh is up');
  // The clean-up of one parallel job removes the folder if it is empty, just as the next job copies into it.
  for (const { address } of boards)
    await shell(`ssh -o StrictHostKeyChecking=accept-new admin@${address} 'mkdir in; touch in/keep'`);
  const transfer = '-j 2 --transferfile {} --return {.}.out --cleanup';
  const commands = {
    robonet: `robonet map ${NAMES.map((name) => `--on ${name}`).join(' ')} ${transfer} -- cp {} {.}.out`,
    parallel: `parallel --will-cite --sshlogin ${boards.map(({ address }) => `2/admin@${address}`).join(',')} ${transfer} cp {} {.}.out`,
  };
  const seconds = { robonet: [] as number[], parallel: [] as number[] };
  for (let round = 0; round < Number(rounds); round += 1)
    for (const system of ['robonet', 'parallel'] as const) {
      const startedAt = performance.now();
      await shell(`find in -name '*.bin' | ${commands[system]}`);
      seconds[system].push((performance.now() - startedAt) / 1_000);
      say(`round ${String(round + 1)}: ${system} took ${seconds[system].at(-1)?.toFixed(1) ?? ''} s`);
      if ((await checksums('out')) !== expected) throw new Error(`${system} returned other files than it was sent`);
      await shell('rm in/*.out');
    }
  process.stdout.write(`${JSON.stringify({ robonet: median(seconds.robonet), parallel: median(seconds.parallel) })}\n`);
} catch (error) {
  // Print the error now, because taking the lab down can take long.
  say(String(error));
  throw error;
} finally {
  await lab.down();
}
