/**
 * Delays the optimization of WebAssembly: Go's functions are large, and a short run spends more on compiling them than
 * it gains.
 */
export const V8_FLAGS = ['--wasm-tiering-budget=30000000'];
