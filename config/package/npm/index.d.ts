export interface Options {
  /** Keys of the server's configuration, for example `{ 'sql.connections_max': 20 }`. */
  settings?: Record<string, string | number | boolean | object>;
}

export interface Database {
  /** For example `postgresql://sherd@127.0.0.1:40123/sherd`. There is no password. */
  url: string;
  host: string;
  port: number;
  user: string;
  database: string;
  /** Ends the server and deletes its data. That also happens when this process ends. */
  stop(): Promise<void>;
}

/** Starts a server with an empty database. It accepts connections when the promise resolves. */
export function start(options?: Options): Promise<Database>;
