import java.sql.*;
import java.time.OffsetDateTime;

/** Reads rows and metadata through JDBC, and prints one line for each. The arguments are URL, user and password. */
public class WithJdbc {
  public static void main(String[] arguments) throws SQLException {
    try (Connection connection = DriverManager.getConnection(arguments[0], arguments[1], arguments[2])) {
      DatabaseMetaData meta = connection.getMetaData();
      print("catalogs", meta.getCatalogs(), "TABLE_CAT");
      print("schemas", meta.getSchemas(), "TABLE_SCHEM");
      print("tables", meta.getTables(null, "public", "%", new String[] {"TABLE", "VIEW"}), "TABLE_NAME", "TABLE_TYPE");
      print("columns", meta.getColumns(null, "public", "cpu", "%"), "COLUMN_NAME", "TYPE_NAME", "IS_NULLABLE");
      print("keys", meta.getPrimaryKeys(null, "public", "cpu"), "COLUMN_NAME");
      print("imported", meta.getImportedKeys(null, "public", "cpu"), "FK_NAME");
      print("indexes", meta.getIndexInfo(null, "public", "cpu", false, false), "INDEX_NAME");
      print("functions", meta.getFunctions(null, "public", "%"), "FUNCTION_NAME");
      print("procedures", meta.getProcedures(null, "public", "%"), "PROCEDURE_NAME");
      print("privileges", meta.getTablePrivileges(null, "public", "none"), "PRIVILEGE");
      System.out.println("types: " + meta.getTypeInfo().next());
      System.out.println("session: " + connection.getSchema() + " " + connection.getTransactionIsolation() + " " + connection.isValid(0));

      // From the fifth run on, the driver names the statement and asks for binary values.
      PreparedStatement select = connection.prepareStatement("SELECT time, usage, n FROM cpu WHERE time >= ? AND host = ? LIMIT ?");
      for (int run = 1; run <= 7; run++) {
        select.setTimestamp(1, new Timestamp(1_700_000_000_000L));
        select.setString(2, "a");
        select.setInt(3, 5);
        ResultSet rows = select.executeQuery();
        rows.next();
        String row = rows.getObject(1, OffsetDateTime.class) + " " + rows.getDouble(2) + " " + rows.getLong(3);
        if (run == 1 || run == 7) System.out.println("run " + run + ": " + row);
      }

      connection.setAutoCommit(false);
      connection.setReadOnly(true);
      Statement streamed = connection.createStatement();
      streamed.setFetchSize(700);
      long sum = 0;
      for (ResultSet rows = streamed.executeQuery("SELECT i FROM generate_series(1, 5000) i"); rows.next(); ) sum += rows.getLong(1);
      connection.commit();
      System.out.println("streamed: " + sum);
    }
  }

  private static void print(String title, ResultSet rows, String... columns) throws SQLException {
    StringBuilder line = new StringBuilder(title + ":");
    while (rows.next()) {
      for (String column : columns) line.append(' ').append(rows.getString(column));
      line.append(';');
    }
    System.out.println(line);
  }
}
