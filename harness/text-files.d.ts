/** Imports a file as text. Vitest needs the suffix, and esbuild needs `with { type: 'text' }`. */
declare module '*?raw' {
  const text: string;
  export default text;
}
