import { example, type Examples } from '../example.ts';

const listen = { host: '127.0.0.1', port: 9000 };

async function spareKey(scene) {
  const name = scene.fresh('spare');
  await scene.run('s3.add-key', { name });
  return { name };
}

export const api: Examples = {
  's3.status': {},
  's3.enable': [example({ listen }), example({ listen, rotate: true })],
  's3.keys': {},
  's3.add-key': (scene) => ({ name: scene.fresh('thief') }),
  's3.remove-key': spareKey,
  's3.dependants': (scene) => ({ node: scene.aid('a') }),
  's3.disable': {},
};
