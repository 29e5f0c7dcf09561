/**
 * Node 20 optimizes so eagerly that a short run spends a third of its CPU time compiling. These flags delay
 * optimization and use the baseline compiler immediately. Later versions tier up gradually, and do not know the first
 * flag.
 */
const NODE_20_FLAGS = process.version.startsWith('v20.') ? ['--interrupt-budget=500000', '--always-sparkplug'] : [];

/**
 * Delays the optimization of WebAssembly too: Go's functions are large, and a short run spends more on compiling them
 * than it gains.
 */
const WASM_FLAGS = ['--wasm-tiering-budget=30000000'];

export const V8_FLAGS = [...NODE_20_FLAGS, ...WASM_FLAGS];
