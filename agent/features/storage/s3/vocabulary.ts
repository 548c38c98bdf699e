/** Sentences about the S3 endpoint. No sentence shows a secret. */
import { listing, listOf } from '#agent/platform/contract/answers.ts';
import { ABOUT_STATE, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';

export const vocabulary: Vocabulary = {
  topic: 'stored files',
  frames: [
    frame({
      method: 's3.status',
      commands: ['store s3'],
      examples: ['status of the s3 endpoint'],
      nouns: ['s3, s3 endpoint'],
      coversNegation: true,
      also: `${ABOUT_STATE}, api, gateway, server, enabled, turned on, listening, url, address, port, reach, connect, access, use, where, link, switched on, compatible`,
      answer: ({ enabled, urls, error }, _, { self }) => ({
        text: `The S3 endpoint of ${self} ${enabled ? (error === null ? `is at ${listOf(urls)}` : `is not listening: ${error}`) : 'is off'}.`,
      }),
    }),
    frame({
      method: 's3.keys',
      commands: ['store s3-key list'],
      examples: ['list the s3 keys'],
      nouns: ['s3', 'key, access key, credential'],
      also: 'active, issued, created',
      answer: (keys) => ({
        text: listing(
          'S3 key',
          keys.map(({ name }) => name),
        ),
        rows: keys.map(({ name, buckets, readOnly }) => ({
          key: name,
          buckets: buckets.join(', ') || 'all',
          access: readOnly ? 'read' : 'read and write',
        })),
      }),
    }),
  ],
};
