/** `inside.ts ROUNDS`, in the lab: changes an app's source file, then moves its USB device between two nodes. */
import { Lab } from '#test/lan/lab/lab.ts';
import { StickApp } from '#test/lan/stage/stick-app.ts';

const lab = await Lab.up();
try {
  const app = new StickApp(lab);
  await app.setUp();
  await app.sh('robonet app up zigbee --yes');
  const fetched = await app.changeSource('two');
  const moveMs: number[] = [];
  for (let round = 0; round < Number(process.argv[2]); round++) {
    await app.eventually('robonet service list zigbee --check');
    moveMs.push(await (round % 2 === 0 ? app.moveStick('a', 'b') : app.moveStick('b', 'a')));
  }
  process.stdout.write(`${JSON.stringify({ fetched, moveMs })}\n`);
} finally {
  await lab.down();
}
