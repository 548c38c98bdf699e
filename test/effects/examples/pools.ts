import { example, type Examples } from '../example.ts';

const pool = 'jobs';
const workers = (scene) => ({ command: ['sleep', scene.fresh('')], on: ['a'] });
const worker = (scene) => ({
  pool: 'idle',
  label: 'worker',
  concurrency: 1,
  id: scene.fresh('worker'),
  held: [],
  isDraining: false,
});
const atCoordinator = { to: (scene) => scene.inside('a', 'pools', ({ leader }) => leader.current('coordinator')) };
const connected = { body: [], isEndless: true };

async function submitted(scene) {
  await scene.run('pools.submit', { pool, jobs: [{ id: scene.fresh('job') }] });
  return { pool };
}

async function deployed(scene) {
  await scene.run('pools.deploy', { pool: 'served', workers: workers(scene) });
  return { pool: 'served' };
}

export const api: Examples = {
  'pools.dependants': (scene) => ({ node: scene.aid('a') }),
  'pools.submit': (scene) => ({ pool, jobs: [{ id: scene.fresh('job') }] }),
  'pools.compare': { pool, jobs: [['job', '']] },
  'pools.run': example({ pool }, { body: ['{"id": "one", "input": "1"}\n'], isEndless: true }),
  'pools.map': example((scene) => ({ workers: workers(scene) }), connected),
  'pools.status': {},
  'pools.jobs': submitted,
  'pools.cancel': submitted,
  'pools.retry': submitted,
  'pools.drain': submitted,
  'pools.work': example(worker, connected),
  'pools.place': workers,
  'pools.deploy': (scene) => ({ pool: 'served', workers: workers(scene) }),
  'pools.undeploy': deployed,
  'pools.acquire': example({ name: 'printer', limit: 20 }, { isEndless: true }),
  'pools.semaphores': {},
  'pools.barriers': {},
  'pools.barrier': (scene) => ({ name: scene.fresh('start'), parties: 1, timeoutMs: 30_000 }),
};

export const peer: Examples = {
  'pools.add-jobs': example(
    (scene) => ({ pool, owner: 'b', options: {}, jobs: [[scene.fresh('job'), '1']] }),
    atCoordinator,
  ),
  'pools.compare-jobs': example({ pool, jobs: [['job', '']] }, atCoordinator),
  'pools.cancel-jobs': example(submitted, atCoordinator),
  'pools.retry-jobs': example(submitted, atCoordinator),
  'pools.drain-workers': example(submitted, atCoordinator),
  'pools.list': example({}, atCoordinator),
  'pools.refusal': { name: 'sleep', path: '/bin/sleep' },
  'pools.worker': example(worker, { ...atCoordinator, ...connected }),
  'pools.results': example({}, { ...atCoordinator, ...connected }),
  'pools.list-jobs': example(submitted, atCoordinator),
};
