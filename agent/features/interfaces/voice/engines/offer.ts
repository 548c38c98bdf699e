/** The skills with which a node offers its speech engines to other members. Loaded at start-up, so it imports no schemas. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';
import { hasPocketsphinx, hasProgram } from './installed.ts';

export type Skill = 'speech-recognition' | 'speech-synthesis';

/** For each speech skill, the additional skill that a node announces if it uses a Wyoming server for it. */
export const WYOMING_SKILLS = { 'speech-recognition': 'wyoming-stt', 'speech-synthesis': 'wyoming-tts' } as const;

/** The marker file, created by `voice setup`, that makes this node offer its speech engines. */
export const OFFER_FILE = 'offered';

export function localSkills({ config }: Pick<Platform, 'config'>): string[] {
  const hasStt = config.raw('sttServer') !== undefined;
  const hasTts = config.raw('ttsServer') !== undefined;
  return [
    ...(hasStt || hasPocketsphinx() ? ['speech-recognition'] : []),
    ...(hasTts || hasProgram('espeak-ng') ? ['speech-synthesis'] : []),
    ...(hasStt ? [WYOMING_SKILLS['speech-recognition']] : []),
    ...(hasTts ? [WYOMING_SKILLS['speech-synthesis']] : []),
  ];
}

export function announceSkills(platform: Platform): void {
  const isOffered =
    existsSync(join(platform.directory, OFFER_FILE)) ||
    ['sttServer', 'ttsServer'].some((name) => platform.config.raw(name) !== undefined);
  platform.announce({ skills: isOffered ? localSkills(platform) : [] });
}
