import { expect, test, vi } from 'vitest';
import { requireKnownInternal, sharedWithDocker } from './docker-networks.ts';

vi.mock('./docker-project.ts', async (original) => ({ ...(await original()), docker: async () => 'true\n' }));

const container = (name, networks, Running = true) => ({
  Id: name,
  Name: `/${name}`,
  State: { Running },
  NetworkSettings: { Networks: Object.fromEntries(networks.map((network) => [network, {}])) },
});
const web = container('web', ['wiki_default', 'proxy', 'old', 'bridge']);

test('the plan names the running containers that stay on its networks', () => {
  const others = [container('nginx', ['proxy']), container('idle', ['old'], false), container('far', ['bridge'])];
  expect(sharedWithDocker('wiki', [web], [web, ...others])).toEqual({
    networks: ['proxy', 'old'],
    warnings: [expect.stringMatching(/^Docker still runs nginx on the network proxy\..* cannot reach wiki/)],
  });
});

test('a network that only Docker knows to be internal is refused', async () => {
  const own = [container('db', ['back'])];
  const app = { spec: { containers: { db: { networks: ['back'] } } } };
  const meshWith = (...definitions) => ({ call: async () => definitions });
  await expect(requireKnownInternal(meshWith(), app, own)).rejects.toThrow('network back is internal');
  await requireKnownInternal(meshWith({ spec: { containers: { a: { internalNetworks: ['back'] } } } }), app, own);
});
