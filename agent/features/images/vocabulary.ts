/** Sentences about container images. */
import { listing } from '#agent/platform/answers.ts';
import { frame, type Vocabulary } from '#agent/platform/vocabulary.ts';
import { formatBytes } from '#core/terminal/size.ts';

export const vocabulary: Vocabulary = {
  topic: 'images',
  frames: [
    frame({
      method: 'images.list',
      commands: ['image list'],
      examples: ['(list|show [me]) the [container] images'],
      nouns: ['image'],
      also: 'container, docker, podman, stored, pulled, cached, available, use, used, unused, size, big',
      input: () => ({}),
      answer: (images) => ({
        text: listing(
          'image',
          images.map(({ name }) => name),
        ),
        rows: images.map(({ name, bytes, usedBy }) => ({ image: name, size: formatBytes(bytes), 'used by': usedBy.join(', ') })),
      }),
    }),
  ],
};
