/** Runs the guest in QuickJS, compiled to WebAssembly. */
import variant from '@jitl/quickjs-singlefile-cjs-release-sync';
import { newQuickJSWASMModuleFromVariant, newVariant, type QuickJSSyncVariant } from 'quickjs-emscripten-core';
import { assert } from '#core/errors/assert.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { moduleSource } from './files.ts';
import { type Bridge, guest } from './guest.ts';

const PAGE_BYTES = 64 * 1024;
/** The number of WebAssembly memory pages that this build of QuickJS needs to start. */
const INITIAL_PAGES = 256;
const STACK_BYTES = 256 * 1024;
/** The exit code of a process that the kernel killed for lack of memory. */
const OUT_OF_MEMORY = 137;

declare const WebAssembly: {
  Memory: new (pages: { initial: number; maximum: number }) => { grow(pages: number): number };
};

export async function startQuickJs(bridge: Pick<Bridge, 'invoke' | 'send'>): Promise<(message: string) => void> {
  // The package is CommonJS. With its `default` left in place, the options below would be ignored.
  const base = variant as unknown as QuickJSSyncVariant & { readonly default?: QuickJSSyncVariant };
  const wasmMemory = boundedMemory();
  const engine = await newQuickJSWASMModuleFromVariant(newVariant(base.default ?? base, { wasmMemory }));
  assert((engine.getWasmMemory() as unknown) === wasmMemory, 'the engine uses the bounded memory');
  const vm = engine.newContext();
  vm.runtime.setMaxStackSize(STACK_BYTES);
  const functions = {
    send: vm.newFunction('send', (message) => bridge.send(vm.getString(message))),
    invoke: vm.newFunction('invoke', (operation, input) =>
      vm.newString(bridge.invoke(vm.getString(operation), vm.getString(input))),
    ),
    compile: vm.newFunction('compile', (file) =>
      vm.evalCode(moduleSource(vm.getString(file)), vm.getString(file), { type: 'global' }),
    ),
  };
  const handle = vm.newObject();
  for (const [name, value] of Object.entries(functions)) vm.setProp(handle, name, value);
  const receive = vm.unwrapResult(
    vm.callFunction(vm.unwrapResult(vm.evalCode(`(${guest.toString()})`, 'robonet')), vm.undefined, handle),
  );
  return (message) => {
    vm.newString(message).consume((text) => vm.unwrapResult(vm.callFunction(receive, vm.undefined, text)).dispose());
    vm.unwrapResult(vm.runtime.executePendingJobs());
  };
}

/**
 * Returns WebAssembly memory that exits the process when it cannot grow any further. QuickJS's own memory limit misses
 * some allocations, and QuickJS cannot be trusted after an allocation has failed.
 */
function boundedMemory(): object {
  const memory = new WebAssembly.Memory({ initial: INITIAL_PAGES, maximum: LIMITS.engineBytesMax / PAGE_BYTES });
  const grow = memory.grow.bind(memory);
  memory.grow = (pages) => {
    try {
      return grow(pages);
    } catch {
      return process.exit(OUT_OF_MEMORY);
    }
  };
  return memory;
}
