/** A mesh that exists only as names, for reading sentences without agents. */
import { features } from '#agent/features.ts';
import { Lexicon } from '#agent/features/interfaces/language/lexicon.ts';
import { interpret } from '#agent/features/interfaces/language/planner.ts';
import type { Reading } from '#agent/features/interfaces/language/reading.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';

export const NOW = new Date(2026, 2, 5, 14, 30).getTime();

export const namedLexicon = new Lexicon({
  names: ['laptop', 'nas', 'pi-attic', 'pi-kitchen'],
  skills: ['code-execution', 'data-processing', 'folder=photos'],
});

const named = (...names: readonly string[]): readonly { name: string }[] => names.map((name) => ({ name }));

const ANSWERS: Readonly<Record<string, unknown>> = {
  'status.features': features.map(({ name }) => name),
  status: { nodes: [{ name: 'pi-attic', liveness: 'down' }] },
  'services.list': [
    { name: 'web', spec: { replicas: 2 } },
    { name: 'mqtt', spec: { replicas: 1, volumes: {} } },
    { name: 'wiki', spec: { replicas: 1, volumes: {}, containers: { server: {}, db: {} } } },
    { name: 'immich', replicas: [{ node: 'nas' }], spec: { replicas: 1, containers: { server: {}, db: {} } } },
  ],
  'services.history': [{ name: 'blog', action: 'stopped' }],
  'catalog.list': [{ name: 'home', source: 'https://example.org:8443/Apps/heads/main.zip' }],
  'catalog.search': { apps: [{ id: 'mealie' }] },
  'ingress.list': [{ hosts: ['web.local'] }, { hosts: ['wiki.local'] }],
  'backups.list': [{ host: 'nas', path: '/mnt/usb/store', schedule: {} }],
  'workflows.list': { workflows: named('backup', 'scheduled-76516882'), runs: [] },
  'pools.status': { pools: [{ name: 'thumbs', jobs: { waiting: 3, running: 0, parked: 0 } }] },
  'objects.list': { objects: named('docs/tax.txt'), folders: ['docs/'] },
  'kv.list': { entries: [{ key: 'greeting' }] },
  'alerts.list': {
    alerts: [{ rule: 'disk-full' }],
    silences: [{ id: '5f3a9c1e', rule: 'disk-full', node: 'pi-attic' }],
  },
  'alerts.rules': { rules: named('disk-full', 'node-down') },
  'forge.list': { strikers: [{ models: [{ id: 'llama:latest' }] }] },
  'volumes.list': [
    { service: 'mqtt', name: 'state', holder: 'pi-attic' },
    { service: 'wiki', name: 'pages' },
    { service: 'wiki', name: 'uploads' },
  ],
  'plugins.manifests': named('weather'),
};

/** Answers only the calls that list names. */
export const namesApi = {
  call: (method: string) => Promise.resolve(ANSWERS[method] ?? []),
  stream: () => [{ name: 'docs/deed.txt', deleted: true }],
} as unknown as ApiCaller;

export function readOnNamedMesh(sentence: string, previous?: string): Promise<Reading> {
  return interpret(sentence, { lexicon: namedLexicon, now: NOW }, features, namesApi, previous);
}
