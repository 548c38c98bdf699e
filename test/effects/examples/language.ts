import { type Examples, onApps } from '../example.ts';

/** A confirmed sentence. */
async function order(scene, app) {
  const sentence = `restart the app ${app}`;
  return { sentence, confirm: (await scene.run('language.plan', { sentence })).id };
}

export const api: Examples = {
  'language.plan': onApps((_scene, app) => ({ sentence: `restart the app ${app}` })),
  'language.run': onApps(order),
  'language.grammar': {},
};
