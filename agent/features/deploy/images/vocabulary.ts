/** The plain-language questions and requests about container images. */
import { listing, listOf } from '#agent/platform/contract/answers.ts';
import { commandFrame, frame, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
import { formatBytes } from '#core/terminal/size.ts';

const IMAGE = { nouns: 'image, container image, docker image', list: () => Promise.resolve([]) };

export const vocabulary: Vocabulary = {
  topic: 'images',
  frames: [
    frame({
      method: 'images.list',
      commands: ['image list'],
      examples: ['(list|show [me]) the [container] images'],
      nouns: ['image'],
      also: `container, docker, podman, stored, pulled, cached, available, use, used, using, size, big, space, take up, downloaded, local, oci, disk, room,
        taking up, take, ready, present`,
      slots: {
        unused: {
          type: {
            choices: {
              unused:
                'unused, dangling, not used, not in use, not being used, no longer used, can be cleaned up, can be removed, can be deleted, can be pruned, can go, not needed',
            },
          },
        },
      },
      answer: (all, { unused }) => {
        const idle = all.filter(({ usedBy }) => usedBy.length === 0);
        const images = (unused === undefined ? all : idle).toSorted((a, b) => b.bytes - a.bytes);
        const sizes = images.map(({ name, bytes }) => `${name} (${formatBytes(bytes)})`);
        const note = idle.length === 0 ? '' : ` Unused: ${listOf(idle.map(({ name }) => name))}.`;
        return {
          text: unused === undefined ? listing('image', sizes) + note : listing('unused image', sizes),
          rows: images.map(({ name, bytes, usedBy }) => ({
            image: name,
            size: formatBytes(bytes),
            'used by': usedBy.join(', '),
          })),
        };
      },
    }),
    commandFrame({
      method: 'images.pull',
      commands: ['image pull'],
      examples: ['pull the image {image}'],
      verbs: 'pull, docker pull',
      slots: {
        image: { type: { ...IMAGE, unlisted: /^[a-z0-9][\w./-]*:[\w.-]+$/ }, isRequired: true, after: 'image' },
      },
      command: ({ image }) => ['image', 'pull', image],
    }),
    commandFrame({
      method: 'images.prune',
      commands: ['image prune'],
      examples: ['prune the unused images'],
      verbs:
        'prune, clean up, cleanup, clean, clean out, tidy up, free up, free, reclaim, gc, garbage collect, docker prune',
      nouns: ['image'],
      also: 'unused, old, dangling, stale, unneeded, container, docker, podman, all, space, disk space, from, by, leftover, used by',
      change: () => ({ name: 'images.prune', input: {} }),
      command: () => ['image', 'prune'],
    }),
    commandFrame({
      method: 'images.prune',
      commands: ['image prune'],
      examples: ['remove the unused images'],
      verbs: 'remove, delete, purge, clear, clear out, get rid of, throw away, throw out, drop',
      nouns: ['image', 'unused, old, dangling, stale, unneeded, leftover, not used, no longer used, nobody uses'],
      also: 'container, docker, podman, all, that are, which are, anymore',
      change: () => ({ name: 'images.prune', input: {} }),
      command: () => ['image', 'prune'],
    }),
    commandFrame({
      method: 'images.setup',
      commands: ['image setup'],
      examples: ['install podman on {node}'],
      verbs: 'install, set up, setup, enable',
      nouns: ['podman, container, container support'],
      slots: { node: { type: 'node', isRequired: true } },
      change: ({ node }) => ({ name: 'images.setup', input: { on: [node] } }),
      command: ({ node }) => ['image', 'setup', '--on', node],
    }),
  ],
};
