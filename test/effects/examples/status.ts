import { example, type Examples } from '../example.ts';

const code = 'ALERT_RECEIVER_MISSING';

export const api: Examples = {
  status: {},
  'status.checked': {},
  'status.accept': example({ code }, { after: (scene) => scene.run('status.accept', { code, undo: true }) }),
  'status.allow-absence': example(
    { node: 'e', forMs: 60_000 },
    { after: (scene) => scene.run('status.allow-absence', { node: 'e', forMs: 0 }) },
  ),
  'status.absences': {},
  'status.consequences': { node: 'd', change: 'remove' },
  'status.difference': { nodes: [{ node: 'd', settings: { class: 'edge' } }] },
  'status.features': {},
  'status.overview': {},
  'status.public-addresses': {},
  'status.availability': {},
  events: {},
  'heal-report': {},
  doctor: {},
};

export const peer: Examples = {
  'status.own-consequences': { change: 'remove' },
  'status.probe-public': {},
  'status.report': { bytesMax: 10_000, meshUptimeMs: 60_000 },
};
