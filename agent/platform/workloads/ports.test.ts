import { test } from 'vitest';
import { listenerCases } from '#test/conformance/listeners.ts';
import { listenersPort } from './ports.ts';

test.each(Object.entries(listenerCases))('%s', (_name, check) => check(listenersPort.linux()));
