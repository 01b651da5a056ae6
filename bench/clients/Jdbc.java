/*
 * Jdbc.java: an application that leaves it to pgjdbc to find the leader; see ../Clients.pm.
 *
 *     java Jdbc.java NAME INSERT URL
 */
import java.sql.*;

public class Jdbc {
	public static void main(String[] argument) throws InterruptedException {
		for (long seq = 0;; Thread.sleep(10)) {
			try (Connection connection = DriverManager.getConnection(argument[2]);
				PreparedStatement insert = connection.prepareStatement(argument[1].replace("$1", "?"))) {
				for (;; Thread.sleep(10)) {
					insert.setLong(1, ++seq);
					ResultSet row = insert.executeQuery();
					row.next();
					System.out.printf("ack %d %s %s %d 0%n", System.nanoTime() / 1000, argument[0], row.getString(1),
						seq);
				}
			} catch (SQLException error) {
				System.err.println(error);
			}
		}
	}
}
