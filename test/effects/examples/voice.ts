import { example, type Examples } from '../example.ts';

const NO_ENGINE = { fails: /speech|engine|install/ };
const speech = { text: 'Hello.', language: 'en', rate: 150 };

export const api: Examples = {
  'voice.recognize': example({ language: 'en' }, { ...NO_ENGINE, body: [] }),
  'voice.synthesize': example(speech, NO_ENGINE),
  'voice.offer': {},
  'voice.settings': { user: 'kim' },
  'voice.configure': (scene) => ({ user: scene.fresh('kim'), changes: { rate: 150 } }),
  'voice.record': { user: 'kim', change: 'reboot', outcome: 'cancelled' },
  'voice.audit': {},
  'voice.claim-alert': {},
  'voice.finish-alert': { claim: 'claim' },
};

export const peer: Examples = {
  'voice.recognition': example({ language: 'en' }, { fails: /grammar/, body: [] }),
  'voice.synthesis': example(speech, NO_ENGINE),
};
