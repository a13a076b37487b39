// pgjdbc's replication API, on the table t (id, v) of test_consumers.py. usage: JdbcReplication.java HOST PORT
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import org.postgresql.PGConnection;
import org.postgresql.replication.PGReplicationConnection;
import org.postgresql.replication.PGReplicationStream;

public class JdbcReplication {
    static List<String> readOneTransaction(PGReplicationConnection api) throws Exception {
        List<String> lines = new ArrayList<>();
        PGReplicationStream stream = api.replicationStream().logical().withSlotName("java")
            .withSlotOption("include-xids", false).withSlotOption("skip-empty-xacts", true).start();
        while (!lines.contains("COMMIT")) {
            ByteBuffer message = stream.read();
            lines.add(StandardCharsets.UTF_8.decode(message).toString());
        }
        stream.setFlushedLSN(stream.getLastReceiveLSN());
        stream.forceUpdateStatus();
        stream.close();
        return lines;
    }

    public static void main(String[] args) throws Exception {
        String url = "jdbc:postgresql://" + args[0] + ":" + args[1] + "/sherd?user=sherd";
        try (Connection sql = DriverManager.getConnection(url);
             Connection replication = DriverManager.getConnection(
                 url + "&replication=database&preferQueryMode=simple&assumeMinServerVersion=9.4")) {
            PGReplicationConnection api = replication.unwrap(PGConnection.class).getReplicationAPI();
            api.createReplicationSlot().logical().withSlotName("java").withOutputPlugin("test_decoding").make();
            sql.createStatement().execute("INSERT INTO t VALUES (1, 'a')");
            sql.createStatement().execute("INSERT INTO t VALUES (2, 'a')");
            for (int key = 1; key <= 2; key++) {
                List<String> lines = readOneTransaction(api);
                if (!lines.equals(List.of("BEGIN", "table public.t: INSERT: id[integer]:" + key + " v[text]:'a'", "COMMIT"))) {
                    throw new AssertionError(lines);
                }
            }
            api.dropReplicationSlot("java");
        }
        System.out.println("ok");
    }
}
