import { startModelServer } from '#test/kit/model-server.ts';
import { sleep } from '#test/sim/agents/os/time.ts';
import { example, type Examples } from '../example.ts';

const chat = { messages: [{ role: 'user', content: 'Hello.' }] };

/** Of a new model server on a. */
async function config(scene) {
  const port = 20_000 + Number(scene.fresh(''));
  await scene.machine('a').inAgent(() => startModelServer({}, port));
  return { name: `model${port}`, url: `http://127.0.0.1:${port}/v1`, key: 'planted-model-key' };
}

async function registered(scene) {
  const input = { node: 'a', config: await config(scene) };
  await scene.run('forge.add', input);
  await sleep(200);
  return { name: input.config.name };
}

const withModel = (input) => (scene) =>
  registered(scene).then(({ name }) => (typeof input === 'function' ? input(name) : input));

export const api: Examples = {
  'forge.dependants': (scene) => ({ node: scene.aid('a') }),
  'forge.list': withModel({}),
  'forge.add': async (scene) => ({ node: 'a', config: await config(scene) }),
  'forge.remove': withModel((name) => ({ node: 'a', name })),
  'forge.ask': { prompt: 'Hello.' },
  'forge.chat': { request: chat },
  'forge.jury': { prompt: 'Hello.', size: 2 },
  'forge.batch': example((scene) => ({ id: scene.fresh('').padStart(8, '0') }), { body: ['"Hello."\n'] }),
  'forge.usage': {},
  'forge.endpoint': { listen: { host: '127.0.0.1', port: 9200 } },
};

export const peer: Examples = {
  'forge.describe': {},
  'forge.register': async (scene) => ({ config: await config(scene), dryRun: false }),
  'forge.unregister': registered,
  'forge.used': {},
  'forge.work': withModel((striker) => ({ striker, chat })),
  'forge.work-large': example(
    {},
    { body: async (scene) => [JSON.stringify({ striker: (await registered(scene)).name, chat })] },
  ),
};
