import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  pluginNotInstalled: {
    code: 'RN-PLUGIN-001',
    title: 'the plugin is not installed',
    why: 'No plugin has this name, or it is not on that node.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`Run ${listing('plugin list')}.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  invalidPlugin: {
    code: 'RN-PLUGIN-002',
    title: 'the plugin is invalid',
    why: 'Its manifest or files break a rule or a limit, or it conflicts with an installed plugin.',
    effect: 'None of its code has run. An installed version keeps running.',
    ...advise`Correct the plugin and install it again. ${inTerminal('`robonet plugin new` writes a working example.')}`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  pluginRefused: {
    code: 'RN-PLUGIN-003',
    title: 'the plugin was refused',
    why: 'Its tier, signature, author or permissions are not accepted in this mesh.',
    effect: 'None of its code has run. An installed version keeps running.',
    next: 'Get a correctly signed copy from its author.',
    retry: 'never',
    exit: EXIT.notPermitted,
  },
  pluginsUnsupported: {
    code: 'RN-PLUGIN-004',
    title: 'the node cannot run plugins',
    why: 'It lacks the sandbox that the tier needs, or it cannot get the files.',
    effect: 'Nothing was started there.',
    changedNothing: true,
    ...inTerminal('Run `robonet doctor` on that node.'),
    retry: 'later',
    exit: EXIT.unavailable,
  },
  pluginFailed: {
    code: 'RN-PLUGIN-005',
    title: 'the plugin failed',
    why: 'Its code did not load, threw an error, or was stopped at a limit.',
    effect: 'The agent and other plugins are unaffected.',
    ...inTerminal('Run `robonet plugin logs NAME`.'),
    retry: 'never',
    exit: EXIT.failed,
  },
});
