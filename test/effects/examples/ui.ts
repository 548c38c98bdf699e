import { randomBytes } from 'node:crypto';
import { example, type Examples } from '../example.ts';

const pairing = () => ({ id: randomBytes(32).toString('base64url') });

async function opened(scene) {
  const input = pairing();
  await scene.run('ui.open-pairing', input, undefined, 'b');
  return input;
}

async function newDevice(scene) {
  const { key } = await scene.addOperator(scene.fresh('tablet'), 'user');
  return { key, role: 'manager' };
}

async function ownRequest(scene) {
  const { request } = await scene.call(scene.ownerAt('b'), 'sentinel.release', { node: 'c' });
  return { request };
}

export const api: Examples = {
  'ui.dependants': (scene) => ({ node: scene.aid('a') }),
  'ui.status': {},
  'ui.enable': { name: 'home' },
  'ui.open-pairing': pairing,
  'ui.await-pairing': example(opened, { isEndless: true }),
  'ui.disable': {},
  'ui.add-device': newDevice,
  'ui.reserve': example(
    { name: 'vault', isOff: true },
    { after: (scene) => scene.run('ui.reserve', { name: 'vault' }) },
  ),
  'ui.withdraw': ownRequest,
};

export const peer: Examples = {
  'ui.withdraw-here': example(ownRequest, { to: 'b' }),
};
