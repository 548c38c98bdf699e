import { example, type Examples, onApps } from '../example.ts';

const cron = '0 4 29 2 *';

export const api: Examples = {
  'autoupdate.list': {},
  'autoupdate.node-schedule': {},
  'autoupdate.schedule-app': onApps((_scene, name) => ({ name, cron }), { from: 'c' }),
  'autoupdate.schedule-nodes': example(
    { cron },
    { after: (scene) => scene.run('autoupdate.schedule-nodes', { isOff: true }) },
  ),
  'autoupdate.run-app': onApps((_scene, name) => ({ name }), { from: 'c' }),
  'autoupdate.run-nodes': example({ run: 'now' }, { fails: /no schedule for updating nodes is approved/ }),
};

export const peer: Examples = {
  'autoupdate.progress': {},
  'autoupdate.protection': {},
  'autoupdate.update-here': example({ run: 'now' }, { fails: /no approved schedule/ }),
};
