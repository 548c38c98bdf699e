import { expect, test } from 'vitest';
import { parseKilledUnits, parseKills } from './memory-watch.ts';

test('a kill is attributed to its victim, not to the unit that asked for memory', () => {
  const log = `[   12.500000] oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=robonet-service-db.service,mems_allowed=0,global_oom,task_memcg=/system.slice/robonet-container-photos.ml.service/libpod-payload-1f,task=python3,pid=812,uid=0
[99999.000000] oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=/,mems_allowed=0,task=Web Content,pid=9,uid=1000`;
  expect(parseKills(log)).toEqual([
    { at: 12_500, service: 'photos', container: 'ml', process: 'python3', isAtLimit: false },
    { at: 99_999_000, process: 'Web Content', isAtLimit: false },
  ]);
});

test('without the kernel log, a SIGKILL that ends a stop is no lack of memory', () => {
  const output = `/sys/fs/cgroup/system.slice/robonet-service-db.service/memory.events
Stopping robonet-container-shop.api.service - roboNet container api of service shop...
Stopped robonet-container-shop.api.service - roboNet container api of service shop.
Stopping robonet-container-shop.web.service - roboNet container web of service shop...
robonet-container-shop.web.service: Main process exited, code=exited, status=137/n/a
robonet-container-shop.api.service: Main process exited, code=exited, status=137/n/a`;
  expect(parseKilledUnits(output)).toEqual([{ service: 'db' }, { service: 'shop', container: 'api' }]);
});
