import type { Examples } from '../example.ts';

export const api: Examples = {
  'config.get': {},
  'config.history': {},
  'config.change': (scene) => ({ edits: [{ key: 'tasks_per_user', text: scene.fresh('') }] }),
  'config.await': { version: 1 },
  'config.reflashed': {},
};

export const peer: Examples = {
  'members.lend-keys': { key: 'services/trusted/definitions/vault', revision: 0 },
  'config.absent-boards': {},
  'config.describe': {},
  'config.former-identity': {},
  'config.local': {},
  'config.sync': { version: 1 },
  'config.dial-back': { port: 7411 },
};
