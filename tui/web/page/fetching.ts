// Downloads for the worker that fail loudly.

const plainFetch = fetch;

/** Is rejected if the server refuses, or if the connection breaks before the last byte. */
export async function fetchWhole(...request: Parameters<typeof fetch>): Promise<Response> {
  const response = await plainFetch(...request);
  if (!response.ok) throw new Error(`${response.url}: ${response.status} ${response.statusText}`);
  return new Response(await response.arrayBuffer(), response);
}

/** Is rejected as soon as a download of `load` fails. Pyodide itself only logs such a failure, and then waits for ever. */
export async function watchingDownloads<Result>(load: () => Promise<Result>): Promise<Result> {
  const failure = Promise.withResolvers<never>();
  // `load` never hears of the failure, so it leaves no rejection unhandled.
  globalThis.fetch = (...request) => new Promise((resolve) => fetchWhole(...request).then(resolve, failure.reject));
  try {
    return await Promise.race([load(), failure.promise]);
  } finally {
    globalThis.fetch = plainFetch;
  }
}
