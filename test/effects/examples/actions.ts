import { example, type Examples } from '../example.ts';

async function after(scene) {
  const machine = scene.machine('c');
  if (!(await scene.world.until(() => !machine.isOn, 10_000, 100))) return;
  machine.powerOn();
  const isBack = async () => (await scene.run('status')).nodes.find(({ name }) => name === 'c').liveness === 'up';
  await scene.world.until(async () => machine.agent !== undefined && (await isBack()), 60_000, 1_000);
}

export const api: Examples = {
  act: example({ action: 'shutdown', on: ['c'] }, { isLast: true, after }),
};
