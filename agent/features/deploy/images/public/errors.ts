import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

const effect = 'Nothing that runs was changed.';

export const errors = defineErrors({
  imageNotFound: {
    code: 'RN-IMAGE-001',
    title: 'the image does not exist',
    why: 'Neither the mesh nor the registry has an image with this name and tag.',
    effect,
    ...advise`Check the name and the tag. ${inTerminal('For an image that you built, run `robonet image push`.')}`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  imageForAnotherArchitecture: {
    code: ERROR_CODE.imageForAnotherArchitecture,
    title: 'the image is for another architecture',
    why: 'It was built for none of the processors of the nodes that run containers.',
    effect,
    ...inTerminal('Choose a tag for your nodes, or build one with `docker build --platform linux/arm64`.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  registryRateLimited: {
    code: 'RN-IMAGE-003',
    title: "the registry's rate limit is reached",
    why: 'The registry allows only a number of downloads for each address or account.',
    effect: `${effect} Layers that were fetched are kept.`,
    ...inTerminal('Try again later, or store an account; see `robonet image pull --help`.'),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  registryAccessRefused: {
    code: 'RN-IMAGE-004',
    title: 'the registry refuses access',
    why: 'The image is private, the credentials are wrong, or the image does not exist: many registries do not say which.',
    effect,
    ...advise`Check the name. ${inTerminal('For a private image, see `robonet image pull --help`.')}`,
    retry: 'never',
    exit: EXIT.notPermitted,
  },
  registryUnavailable: {
    code: 'RN-IMAGE-005',
    title: 'the registry is unavailable',
    why: 'It cannot be reached from this node, or it reports a fault of its own.',
    effect: `${effect} Layers that were fetched are kept.`,
    ...advise`Try again later. ${inTerminal('Without internet, use `robonet image push`.')}`,
    retry: 'later',
    exit: EXIT.unavailable,
  },
  invalidContainerImage: {
    code: ERROR_CODE.invalidContainerImage,
    title: 'the image is not valid',
    why: 'Its name or format is not understood, or its content does not match its digest.',
    effect,
    next: 'Check the name, or save the image again with `docker save`.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  noSpaceForImage: {
    code: ERROR_CODE.noSpaceForImage,
    title: 'the disk is too full for the image',
    why: 'Podman unpacks images on the system disk.',
    effect,
    ...inTerminal('Free space on that node, for example with `robonet image prune`.'),
    retry: 'later',
    exit: EXIT.failed,
  },
  buildFailed: {
    code: 'RN-IMAGE-008',
    title: 'the build failed',
    why: 'An instruction of the Dockerfile failed, or the build exceeded a limit.',
    effect,
    ...inTerminal('Correct the cause, and run `robonet app up` again.'),
    retry: 'never',
    exit: EXIT.failed,
  },
});
