import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.*;
import java.util.*;

/** Calls every method of DatabaseMetaData, and of a result's metadata, over everything.sql; prints the answers. */
public class Metadata {
    /** They must succeed, but tell of the server itself. */
    static final String OF_THE_SERVER = "get(URL|Connection|Database(Product|Minor)Version|Catalogs|TypeInfo|Function(s|Columns)"
        + "|Procedure(s|Columns)|SQLKeywords|DefaultTransactionIsolation)";
    static final Set<String> lines = new TreeSet<>();

    /** Catalog, schema and table come in threes; a fourth text is a column's pattern. */
    static Object[] arguments(Method m, String schema, String table, int number) {
        Class<?>[] types = m.getParameterTypes();
        String[] texts = {null, schema, table, null, schema, "book"};
        Object[] values = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            values[i] = types[i] == String.class ? texts[i] : types[i] == int.class ? (Object) number
                : types[i] == boolean.class ? (Object) false : null;
        }
        return values;
    }

    static void note(String name, Object answer) throws SQLException {
        if (!(answer instanceof ResultSet rows)) {
            lines.add(name + " " + answer);
            return;
        }
        while (rows.next()) {
            StringJoiner row = new StringJoiner("|", name + " ", "");
            for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                row.add(rows.getMetaData().getColumnName(i).matches("(?i)cardinality|pages|specific_name") ? "" : rows.getString(i));
            }
            lines.add(row.toString());
        }
    }

    static void callAll(Class<?> type, Object on, String schema, String table, int number) throws Exception {
        for (Method m : type.getDeclaredMethods()) {
            try {
                Object answer = m.invoke(on, arguments(m, schema, table, number));
                note(m.getName() + " " + number, m.getName().matches(OF_THE_SERVER) ? "" : answer);
            } catch (InvocationTargetException e) {
                lines.add(m.getName() + " throws " + e.getCause().getMessage());
            }
        }
    }

    static void callRoutines(Connection c) throws SQLException {
        CallableStatement function = c.prepareCall("{? = call slug(?)}");
        function.registerOutParameter(1, Types.VARCHAR);
        function.setString(2, "A B");
        function.execute();
        note("function", function.getString(1));
        CallableStatement procedure = c.prepareCall("CALL restock(?, ?)");
        procedure.setInt(1, 7);
        procedure.registerOutParameter(2, Types.BIGINT);
        procedure.execute();
        note("procedure", procedure.getLong(2));
        CallableStatement set = c.prepareCall("{call twice(?)}");
        set.setInt(1, 3);
        note("set", set.executeQuery());
    }

    public static void main(String[] url) throws Exception {
        try (Connection c = DriverManager.getConnection(url[0], "sherd", "")) {
            for (String table : new String[] {"%", "author", "book", "sale"}) {
                callAll(DatabaseMetaData.class, c.getMetaData(), "public", table, 1);
            }
            callAll(DatabaseMetaData.class, c.getMetaData(), "Back Office", "%", 1);
            for (String name : new String[] {"slug", "books_of", "plus", "restock"}) {
                note("functions", c.getMetaData().getFunctions(null, "public", name));
                note("function columns", c.getMetaData().getFunctionColumns(null, "public", name, "%"));
                note("procedures", c.getMetaData().getProcedures(null, "public", name));
                note("procedure columns", c.getMetaData().getProcedureColumns(null, "public", name, "%"));
            }
            callRoutines(c);
            ResultSetMetaData result = c.prepareStatement("SELECT * FROM author, book, \"Back Office\".\"Values\"").getMetaData();
            for (int i = 1; i <= result.getColumnCount(); i++) {
                callAll(ResultSetMetaData.class, result, null, null, i);
            }
        }
        lines.forEach(System.out::println);
    }
}
