/** Audio files that users pass to `voice ask`. */
import { decodeWav, encodeWav } from '#agent/features/interfaces/voice/audio/wav.ts';
import { utf8 } from '#core/bytes/bytes.ts';
import type { FuzzTarget } from '#scripts/fuzz/target.ts';
import { promise } from '../promises.ts';

const wav: FuzzTarget = {
  name: 'wav',
  promise: 'a WAV file is decoded or refused with a reason, and yields at most two samples for each of its bytes',
  tokens: ['RIFF', 'WAVE', 'fmt ', 'data', 'LIST'].map(utf8),
  bytesMax: 512,
  seeds: () => [encodeWav(Int16Array.from({ length: 40 }, (_, index) => index * 500))],
  run: (input) => {
    const audio = decodeWav(input);
    promise(
      audio.kind === 'value' ? audio.value.length <= 2 * input.length : audio.problem !== '',
      'too many samples, or no reason',
    );
    return audio.kind === 'value';
  },
};

export const audioTargets: readonly FuzzTarget[] = [wav];
