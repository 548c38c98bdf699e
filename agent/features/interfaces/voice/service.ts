import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { AlertClaims } from './alert-claims.ts';
import { auditRecord } from './contract.ts';
import { announceSkills, localSkills, OFFER_FILE } from './engines/offer.ts';
import { VOICE_LIMITS } from './common/limits.ts';
import { nodesFor } from './engines/routing.ts';
import { DEFAULT_SETTINGS, meshSettings, type UserSettings, userSettings } from './common/settings.ts';
import { SpeechRouter } from './speech-router.ts';

type Changes = { readonly [Name in keyof UserSettings]?: UserSettings[Name] | undefined };

export function start(platform: Platform): Service<'voice'> {
  const { store, config, members, clock, log, directory } = platform;
  const router = new SpeechRouter(platform);
  const alerts = new AlertClaims(platform);
  const users = store.at('users/', userSettings.partial());
  const audit = store.at('audit/', auditRecord);
  const counts = { recognitions: 0, failures: 0 };

  const withDefaults = (chosen: Changes = {}): UserSettings =>
    userSettings.parse({ ...DEFAULT_SETTINGS, language: config.read(meshSettings).language, ...chosen });

  return {
    api: {
      'voice.recognize': (input, { body, signal }) => {
        counts.recognitions += 1;
        return router.recognize(input, body, signal).catch((error: unknown) => {
          counts.failures += 1;
          throw error;
        });
      },
      async *'voice.synthesize'(speech, { signal }) {
        yield await router.synthesize(speech, signal);
      },
      'voice.offer': () => {
        mkdirSync(directory, { recursive: true });
        writeFileSync(join(directory, OFFER_FILE), '');
        announceSkills(platform);
        return localSkills(platform);
      },
      // The local copy keeps voice control working without a quorum.
      'voice.settings': ({ user }) => withDefaults(users.local.get(user.toLowerCase())?.value),
      'voice.configure': async ({ user, changes, dryRun }, { principal }) => {
        const key = user.toLowerCase();
        const chosen = { ...(await users.get(key))?.value, ...changes };
        if (!dryRun) await users.as(principal).put(key, chosen);
        return withDefaults(chosen);
      },
      'voice.record': async (attempt, { principal }) => {
        log('info', `voice audit: ${JSON.stringify(attempt)}`);
        const value = {
          ...attempt,
          at: clock.now().wall,
          node: members.self().name,
          operator: principal.kind === 'operator' ? principal.name : null,
        };
        const { entries } = audit.local.list('');
        const excess = Math.max(0, entries.length + 1 - VOICE_LIMITS.auditRecordsMax);
        const own = entries.filter((entry) => entry.value.node === value.node);
        const expired = own.slice(0, 1 - VOICE_LIMITS.auditRecordsOfNodeMin).slice(0, excess);
        await audit.transact({
          writes: [
            ...expired.map(({ key }) => ({ kind: 'delete', key }) as const),
            { kind: 'put', key: `${Math.round(value.at)}-${randomUUID()}`, value },
          ],
        });
        return null;
      },
      'voice.audit': () => ({
        recognizers: nodesFor('speech-recognition', members.list(), localSkills(platform)).map(({ name }) => name),
        server: config.read(meshSettings).sttServer ?? null,
        records: audit.local
          .list('')
          .entries.map(({ value }) => value)
          .reverse(),
      }),
      'voice.claim-alert': (_, { signal }) => alerts.claimNext(signal),
      'voice.finish-alert': async ({ claim }) => {
        await alerts.markSpoken(claim);
        return null;
      },
    },
    streams: {
      'voice.recognition': (input, { upload, signal }) => router.serveRecognition(input, upload, signal),
      'voice.synthesis': (input, { signal }) => router.serveSynthesis(input, signal),
    },
    problems: () => router.problems(),
    metrics: () => [
      {
        name: 'robonet_voice_recognitions_total',
        help: 'Utterances that this node sent for recognition.',
        type: 'counter',
        value: counts.recognitions,
      },
      {
        name: 'robonet_voice_recognition_failures_total',
        help: 'Utterances that no engine could process.',
        type: 'counter',
        value: counts.failures,
      },
    ],
  };
}
