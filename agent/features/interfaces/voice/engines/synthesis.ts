/** Text to speech with Debian's flite or espeak-ng. */
import { inputPath, OUTPUT } from '#agent/platform/workloads/filter.ts';
import { Fault } from '#core/errors/fault.ts';
import { decodeWav } from '../audio/wav.ts';
import { errors } from '../common/errors.ts';
import type { Language } from '../common/settings.ts';
import { hasProgram } from './installed.ts';
import { runProgram } from './program.ts';

export const ESPEAK_VOICES: Readonly<Record<Language, string>> = { en: 'en-us', es: 'es-419' };
const ESPEAK_WORDS_PER_MINUTE = 155;

export interface Speech {
  readonly text: string;
  readonly language: Language;
  /** The speaking rate, in percent of the normal speed. */
  readonly rate: number;
}

/**
 * Converts text to speech. Uses flite for English if it is installed, because it is easier to understand, and espeak-ng
 * otherwise.
 */
export async function synthesize({ text, language, rate }: Speech, signal: AbortSignal): Promise<Int16Array> {
  const [program, ...args] =
    language === 'en' && hasProgram('flite')
      ? ['flite', '-voice', 'rms', '--setf', `duration_stretch=${100 / rate}`, '-o', OUTPUT]
      : [
          'espeak-ng',
          '-v',
          ESPEAK_VOICES[language],
          '-s',
          String(Math.round((ESPEAK_WORDS_PER_MINUTE * rate) / 100)),
          '-w',
          OUTPUT,
        ];
  const audio = decodeWav(await runProgram(program, [...args, '-f', inputPath(0)], [`${text}\n`], signal));
  if (audio.kind === 'problem')
    throw new Fault(errors.speechEngineFailed, `the audio from ${program} cannot be read: ${audio.problem}`);
  return audio.value;
}
