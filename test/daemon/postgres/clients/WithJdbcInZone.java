import java.sql.*;

/** Reads days and metadata of `net_io` through JDBC in the time zone of the JVM, and prints one line for each. The argument is the URL. */
public class WithJdbcInZone {
  public static void main(String[] arguments) throws SQLException {
    try (Connection connection = DriverManager.getConnection(arguments[0])) {
      Statement plain = connection.createStatement();
      print("zone", plain.executeQuery("SHOW TimeZone"), 1);
      print("days", plain.executeQuery("SELECT time::date, date_trunc('day', time), count(*) FROM net_io GROUP BY 1, 2 ORDER BY 1"), 1, 2, 3);

      // From the fifth run on, the driver names the statement and asks for binary values.
      PreparedStatement since = connection.prepareStatement("SELECT count(*), min(time)::date FROM net_io WHERE time >= ?");
      for (int run = 1; run <= 7; run++) {
        since.setDate(1, Date.valueOf("2026-03-27"));
        ResultSet rows = since.executeQuery();
        if (run == 1 || run == 7) print("run " + run, rows, 1, 2);
      }

      DatabaseMetaData meta = connection.getMetaData();
      print("columns", meta.getColumns(null, "public", "net" + meta.getSearchStringEscape() + "_io", "%"), 3, 4, 6);
      System.out.println("keywords: " + meta.getSQLKeywords().contains("ilike"));
    }
  }

  private static void print(String title, ResultSet rows, int... columns) throws SQLException {
    StringBuilder line = new StringBuilder(title + ":");
    while (rows.next()) {
      for (int column : columns) line.append(' ').append(rows.getString(column));
      line.append(';');
    }
    System.out.println(line);
  }
}
