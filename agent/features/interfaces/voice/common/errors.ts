import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  audioFileUnusable: {
    code: 'RN-VOICE-001',
    title: 'the audio file cannot be used',
    why: 'The file is not a complete WAV file with PCM, floating-point, A-law or µ-law samples, or it is too long.',
    effect: 'Nothing was recognised or changed.',
    changedNothing: true,
    next: 'Record it again with `arecord -f S16_LE -r 16000 FILE.wav`, or convert it with sox or ffmpeg.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  noSpeechFound: {
    code: 'RN-VOICE-002',
    title: 'no speech was found',
    why: 'The recording holds only silence or steady noise.',
    ...NOTHING_CHANGED,
    next: 'Check the microphone and its level with `alsamixer`, then record again.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  noSpeechEngine: {
    code: 'RN-VOICE-003',
    title: 'no speech engine is available',
    why: 'This machine has no engine, and no member that may receive audio offers one.',
    ...NOTHING_CHANGED,
    next: 'Run `sudo robonet voice setup` here. `robonet voice switch` works without an engine.',
    retry: 'never',
    exit: EXIT.unavailable,
  },
  speechEngineFailed: {
    code: ERROR_CODE.speechEngineFailed,
    title: 'a speech engine failed',
    why: 'A speech program or a Wyoming server ended with an error or did not answer in time.',
    ...NOTHING_CHANGED,
    next: 'Run `robonet voice setup` on that machine to check its engines.',
    retry: 'never',
    exit: EXIT.failed,
  },
  audioDeviceUnusable: {
    code: 'RN-VOICE-005',
    title: 'an audio or input device cannot be used',
    why: 'The microphone, speaker or button is missing or busy, or this user may not open it.',
    ...NOTHING_CHANGED,
    next: 'List devices with `arecord -L` and `aplay -L`, and choose them with --microphone and --speaker. The user must be in the group "audio".',
    retry: 'never',
    exit: EXIT.unavailable,
  },
  invalidVoiceSetting: {
    code: 'RN-VOICE-006',
    title: 'the voice setting is not valid',
    why: 'The setting is unknown, its value is out of range, or a personal phrase means nothing that can be done.',
    ...NOTHING_CHANGED,
    next: 'Run `robonet voice settings --help` for the settings and their ranges.',
    retry: 'never',
    exit: EXIT.badInput,
  },
});
