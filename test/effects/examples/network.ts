import { example, type Examples } from '../example.ts';

const change = { kind: 'add-wifi', name: 'Cabin', security: 'open', isFallback: true };

/** Waits until the change is kept, so that it does not count as an effect of a later example. */
async function after(scene) {
  const isRunning = async () => (await scene.run('operations.list')).some(({ state }) => state === 'running');
  const isOver = async () => scene.machine('a').network.trial?.state !== 'open' && !(await isRunning());
  await scene.world.until(isOver, 300_000, 1_000);
}

export const api: Examples = {
  'network.list': {},
  'network.check': { node: 'a', change },
  'network.change': example({ nodes: ['a'], change }, { after }),
};

export const peer: Examples = {
  'network.check-here': { change },
  'network.describe': {},
  'network.last-trial': {},
  'network.try': example((scene) => ({ node: scene.aid('a'), id: scene.fresh('trial'), change }), { after }),
};
