// biome-ignore-all lint/suspicious/noShadowRestrictedNames: it replaces these globals
// biome-ignore-all lint/suspicious/noThenProperty: it extends Promise
/**
 * The runtime environment of a JavaScript program. It is evaluated inside the program's own VM context, so that all
 * promises and errors belong to that realm. `host` is the only way out. It replaces the Node APIs that use time,
 * randomness or I/O.
 */
(host) => {
  'use strict';
  const RealDate = Date;
  globalThis.Date = class Date extends RealDate {
    constructor(...args) {
      if (args.length === 0) super(host.wallMs());
      else super(...args);
    }
    static now() {
      return Math.floor(host.wallMs());
    }
  };
  Math.random = host.random;
  for (const name of ['WeakRef', 'FinalizationRegistry', 'Atomics', 'SharedArrayBuffer']) delete globalThis[name];

  // As in Node, an unhandled rejection ends the program. It can only be detected here,
  // and only if every promise uses this class.
  const RealPromise = Promise;
  let isTracking = false;
  globalThis.Promise = class Promise extends RealPromise {
    #isHandled = false;
    static get [Symbol.species]() {
      return isTracking ? RealPromise : globalThis.Promise;
    }
    constructor(executor) {
      super(executor);
      isTracking = true;
      super.then(undefined, (error) => host.rejected(error, () => this.#isHandled));
      isTracking = false;
    }
    then(onFulfilled, onRejected) {
      this.#isHandled = true;
      return super.then(onFulfilled, onRejected);
    }
  };

  globalThis.queueMicrotask = (action) => void Promise.resolve().then(() => action());

  class EventEmitter {
    #listeners = new Map();
    on(name, listener) {
      this.#listeners.set(name, [...(this.#listeners.get(name) ?? []), listener]);
      return this;
    }
    addListener(name, listener) {
      return this.on(name, listener);
    }
    once(name, listener) {
      const wrapper = (...args) => {
        this.off(name, wrapper);
        listener.apply(this, args);
      };
      return this.on(name, wrapper);
    }
    off(name, listener) {
      this.#listeners.set(
        name,
        (this.#listeners.get(name) ?? []).filter((other) => other !== listener),
      );
      return this;
    }
    removeListener(name, listener) {
      return this.off(name, listener);
    }
    removeAllListeners(name) {
      this.#listeners.delete(name);
      return this;
    }
    listenerCount(name) {
      return (this.#listeners.get(name) ?? []).length;
    }
    setMaxListeners() {
      return this;
    }
    emit(name, ...args) {
      const listeners = this.#listeners.get(name) ?? [];
      for (const listener of listeners) listener.apply(this, args);
      return listeners.length > 0;
    }
  }
  EventEmitter.EventEmitter = EventEmitter;

  /** Returns an async iterator over an event's values. */
  const iterate = (emitter, name) => {
    const buffered = [];
    const waiters = [];
    emitter.on(name, (value) => {
      const next = waiters.shift();
      if (next === undefined) buffered.push(value);
      else next({ value, done: false });
    });
    return {
      next: () =>
        buffered.length > 0
          ? Promise.resolve({ value: buffered.shift(), done: false })
          : new Promise((resolve) => waiters.push(resolve)),
      return: () => Promise.resolve({ value: undefined, done: true }),
      [Symbol.asyncIterator]() {
        return this;
      },
    };
  };

  const setTimer =
    (isRepeated) =>
    (action, delayMs = 0, ...args) => {
      const id = host.setTimer(() => action(...args), Math.max(1, Number(delayMs) || 1), isRepeated);
      const timer = { ref: () => timer, unref: () => timer, hasRef: () => true, [Symbol.toPrimitive]: () => id };
      return timer;
    };
  const clear = (timer) => host.clearTimer(Number(timer ?? -1));
  const setImmediate = (action, ...args) => {
    const id = host.setTimer(() => action(...args), 0, false);
    return { [Symbol.toPrimitive]: () => id };
  };
  const timers = { setTimeout: setTimer(false), setInterval: setTimer(true), setImmediate };
  Object.assign(timers, { clearTimeout: clear, clearInterval: clear, clearImmediate: clear });
  const sleep = (delayMs, value, { signal } = {}) =>
    new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      signal?.addEventListener('abort', () => reject(signal.reason));
      timers.setTimeout(resolve, delayMs, value);
    });
  const timerPromises = { setTimeout: sleep, setImmediate: (value) => sleep(0, value) };
  timerPromises.scheduler = { wait: sleep };
  timerPromises.setInterval = async function* (delayMs, value) {
    for (;;) yield await sleep(delayMs, value);
  };

  const createWritable = (write) => {
    const stream = new EventEmitter();
    stream.write = (text, encoding, done) => {
      write(text);
      const callback = typeof encoding === 'function' ? encoding : done;
      if (callback !== undefined) queueMicrotask(callback);
      return true;
    };
    stream.end = (text) => text !== undefined && stream.write(text);
    return stream;
  };
  const stdin = new EventEmitter();
  stdin.fd = 0;
  for (const name of ['setEncoding', 'resume', 'pause', 'ref', 'unref']) stdin[name] = () => stdin;
  stdin[Symbol.asyncIterator] = () => iterate(stdin, 'data');

  const process = new EventEmitter();
  const hrtime = (since = [0, 0]) => {
    const ns = host.monotonicNs() - since[0] * 1e9 - since[1];
    return [Math.floor(ns / 1e9), ns % 1e9];
  };
  hrtime.bigint = () => BigInt(Math.round(host.monotonicNs()));
  Object.assign(process, {
    stdin,
    stdout: createWritable((text) => host.write(1, text)),
    stderr: createWritable((text) => host.write(2, text)),
    argv: ['node', 'program'],
    env: { HOME: '/' },
    pid: 1,
    platform: 'linux',
    version: host.version,
    versions: { node: host.version.slice(1) },
    exitCode: 0,
    hrtime,
    exit: (code) => host.exit(code ?? process.exitCode),
    nextTick: (action, ...args) => queueMicrotask(() => action(...args)),
    uptime: () => host.monotonicNs() / 1e9,
    cwd: () => '/',
    memoryUsage: () => ({ rss: 0, heapTotal: 0, heapUsed: 0, external: 0 }),
  });

  const formatLine = (args) => `${host.format(...args)}\n`;
  const console = {};
  for (const name of ['log', 'info', 'debug']) console[name] = (...args) => host.write(1, formatLine(args));
  for (const name of ['error', 'warn', 'trace']) console[name] = (...args) => host.write(2, formatLine(args));
  const performance = { now: () => host.monotonicNs() / 1e6, timeOrigin: host.wallMs() };

  const createInterface = (options) => {
    const lines = new EventEmitter();
    let rest = '';
    (options.input ?? options).on('data', (text) => {
      const parts = (rest + text).split(/\r?\n/);
      rest = parts.pop();
      for (const part of parts) lines.emit('line', part);
    });
    for (const name of ['close', 'pause', 'resume', 'setPrompt', 'prompt']) lines[name] = () => lines;
    lines[Symbol.asyncIterator] = () => iterate(lines, 'line');
    return lines;
  };

  const crypto = {
    randomBytes: host.randomBytes,
    randomInt: (from, to) =>
      to === undefined ? Math.floor(host.random() * from) : from + Math.floor(host.random() * (to - from)),
    randomUUID() {
      const bytes = host.randomBytes(16);
      bytes[6] = (bytes[6] & 15) | 64;
      bytes[8] = (bytes[8] & 63) | 128;
      return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
    },
    getRandomValues(list) {
      host.randomBytes(list.byteLength).copy(new Uint8Array(list.buffer, list.byteOffset, list.byteLength));
      return list;
    },
    createHash: host.createHash,
  };
  // Each node:fs function has a sync, a promise and a callback form. Errors are recreated,
  // so that they belong to the program's realm.
  const fs = { writeSync: (file, text) => host.write(file, text), promises: {} };
  for (const [name, call] of Object.entries(host.files)) {
    const callSync = (...args) => {
      try {
        return call(...args);
      } catch (error) {
        throw Object.assign(new Error(error.message), { code: error.code });
      }
    };
    fs[`${name}Sync`] = callSync;
    fs.promises[name] = async (...args) => callSync(...args);
    fs[name] = (...args) => {
      const done = args.pop();
      fs.promises[name](...args).then((result) => done(null, result), done);
    };
  }
  fs.createWriteStream = (path, { flags = 'w' } = {}) => {
    fs.writeFileSync(path, '', { flag: flags });
    return createWritable((text) => fs.appendFileSync(path, text));
  };

  Object.assign(globalThis, timers, host.globals, { console, process, performance, crypto, global: globalThis });
  const modules = {
    events: EventEmitter,
    readline: { createInterface },
    'readline/promises': { createInterface },
    process,
    fs,
    'fs/promises': fs.promises,
    timers,
    'timers/promises': timerPromises,
    crypto,
    perf_hooks: { performance },
    console,
    ...host.modules,
  };
  const module = { exports: {} };
  return {
    module,
    feed: (text) => stdin.emit('data', text),
    require(name) {
      const found = modules[name.replace(/^node:/, '')];
      if (found === undefined) throw new Error(`the simulator has no module ${name}`);
      return found;
    },
  };
};
