import { randomBytes } from 'node:crypto';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { example, type Examples } from '../example.ts';
import { deadHolder, REFUSES_LOSS } from '../set-up.ts';

const stranger = () => aidText(randomBytes(32));

async function banned(scene) {
  const node = stranger();
  await scene.run('bar', { node, reason: 'stolen' });
  return { node };
}

async function exportedKey(scene) {
  const { nextKey } = await scene.run('identity', {}, undefined, 'b');
  return { digest: nextKey.digest, how: 'exported', place: 'paper' };
}

export const api: Examples = {
  identity: {},
  rotate: example({}, { isLast: true }),
  'identity-document': { node: 'c' },
  'export-next-key': {},
  'forget-next-key': example(exportedKey, { isLast: true }),
  bar: [
    example(() => ({ node: stranger(), reason: 'stolen' })),
    example(async (scene) => ({ ...(await deadHolder(scene)), reason: 'stolen' }), REFUSES_LOSS),
  ],
  unbar: banned,
  settle: example({ node: 'c', copy: null }, { from: (scene) => scene.leader() }),
};
