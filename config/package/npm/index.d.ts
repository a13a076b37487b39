export interface Options {
  /** Keys of the server's configuration, for example `{ 'sql.connections_max': 20 }`. */
  settings?: Record<string, string | number | boolean | object | null | undefined>;
}

export interface Database {
  /** For example `postgresql://sherd@127.0.0.1:40123/sherd`. */
  url: string;
  host: string;
  port: number;
  user: string;
  /** That of the variable `SHERDD_SQL_PASSWORD`, which is then also in `url`. By default there is none. */
  password?: string;
  database: string;
  /** Ends the server and deletes its data. That also happens when this process ends. Warns if the server has crashed. */
  stop(): Promise<void>;
}

/** Starts a server with an empty database. It accepts connections when the promise resolves. */
export function start(options?: Options): Promise<Database>;
